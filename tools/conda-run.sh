#!/bin/sh
# Runs a pinned conda-forge program, and installs it in the user's cache directory
# on first use. Set PROGRAM if its name differs from that of the package.
#
#   tools/conda-run.sh actionlint=1.7.12 [ARGUMENT...]
set -eu

package=${1:?usage: tools/conda-run.sh NAME=VERSION [ARGUMENT...]}
shift
name=${package%%=*}
prefix=${XDG_CACHE_HOME:-$HOME/.cache}/edgereel/$name-${package#*=}
program=$prefix/bin/${PROGRAM:-$name}
if [ ! -x "$program" ]; then
	if ! command -v micromamba >/dev/null; then
		echo "cannot install $package from conda-forge: install micromamba first" >&2
		exit 1
	fi
	micromamba create --yes --quiet --prefix "$prefix" --override-channels --channel conda-forge "$package" >&2
fi
exec "$program" "$@"
