#!/bin/sh
# Installs Debian's dieharder, which tests the output of `edgereel round draws`.
set -eu

if ! command -v dieharder >/dev/null; then
	sudo=
	[ "$(id -u)" = 0 ] || sudo=sudo
	$sudo apt-get -qq update
	$sudo env DEBIAN_FRONTEND=noninteractive apt-get -qq install -y --no-install-recommends dieharder >/dev/null
	echo "installed: dieharder"
fi
