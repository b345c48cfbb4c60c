#!/bin/sh
# Installs the interpreters for the examples in docs/reference/access.md from conda-forge
# into the user's cache directory, and prints the directory to add to PATH.
set -eu

set -- php=8.5.9 openjdk=25.0.1 pyjwt=2.15.1 cryptography=50.0.2
prefix=${XDG_CACHE_HOME:-$HOME/.cache}/edgereel/signing-examples
if [ "$(cat "$prefix/installed" 2>/dev/null)" != "$*" ]; then
	if ! command -v micromamba >/dev/null; then
		echo "cannot install $* from conda-forge: install micromamba first" >&2
		exit 1
	fi
	micromamba create --yes --quiet --prefix "$prefix" --override-channels --channel conda-forge "$@" >&2
	echo "$*" >"$prefix/installed"
fi
echo "$prefix/bin"
