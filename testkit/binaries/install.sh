#!/bin/sh
# Installs Debian's QEMU, with which the tests emulate arm64 and old amd64 CPUs.
set -eu

if ! command -v qemu-aarch64-static >/dev/null; then
  sudo=
  [ "$(id -u)" = 0 ] || sudo=sudo
  $sudo apt-get -qq update
  $sudo env DEBIAN_FRONTEND=noninteractive apt-get -qq install -y --no-install-recommends qemu-user-static >/dev/null
fi
qemu-aarch64-static --version | head -n 1
