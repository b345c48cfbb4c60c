#!/bin/sh
# Installs helm for the chart's tests. With the argument "node", it also installs what
# test-node.sh runs, and a Prometheus with Kubernetes discovery. Except for a few system tools,
# they go into the user's cache directory, where the tests look first. No service is started.
set -eu

cache=${XDG_CACHE_HOME:-$HOME/.cache}
sudo=
[ "$(id -u)" = 0 ] || sudo=sudo

# need PROGRAM PACKAGE installs a Debian package if its program is missing.
need() {
  ! command -v "$1" >/dev/null || return 0
  $sudo apt-get -qq update
  $sudo apt-get -qq install -y --no-install-recommends "$2"
  echo "installed: $2"
}

from_conda() {
  if ! command -v micromamba >/dev/null; then
    echo "cannot install without micromamba; required conda-forge packages: $*" >&2
    exit 1
  fi
  micromamba create --yes --quiet --prefix "$directory" --override-channels --channel conda-forge "$@"
}

from_debian() (
  mkdir -p "$directory"
  cd "$directory"
  $sudo apt-get -qq update
  apt-get -qq -o APT::Sandbox::User="$(id -un)" download "$@"
  for package in *.deb; do dpkg-deb -x "$package" .; done
  rm ./*.deb
)

# unpack DIRECTORY FUNCTION PACKAGE... fills a directory of the cache, unless it has those packages.
unpack() {
  directory=$cache/$1 fetch=$2
  shift 2
  if [ "$(cat "$directory/installed" 2>/dev/null)" = "$*" ]; then
    echo "already installed: $*"
    return
  fi
  rm -rf "$directory"
  "$fetch" "$@"
  echo "$*" >"$directory/installed"
  echo "installed in $directory: $*"
}

need ip iproute2
need nft nftables
unpack edgereel/helm from_conda kubernetes-helm=4.2.0
[ "${1-}" = node ] || exit 0

need iptables iptables
need openssl openssl
need pgrep procps
unpack edgereel/kubernetes from_conda kubernetes-server=1.34.3 kubernetes-node=1.34.3 kubernetes-client=1.34.3 etcd=3.4.16 prometheus=2.34.0
unpack edgereel/containerd from_debian containerd runc containernetworking-plugins busybox-static
