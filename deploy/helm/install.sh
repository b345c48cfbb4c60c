#!/bin/sh
# Installs what tests the chart, and says what it did: helm, kubectl, and an API server
# with its etcd. They go into the user's cache, where the tests look first, so that they
# take the place of no etcd or kubectl that is in use. No service begins to run.
set -eu

packages="kubernetes-server=1.34.3 kubernetes-client=1.34.3 kubernetes-helm=4.2.0 etcd=3.4.16"
folder=${XDG_CACHE_HOME:-$HOME/.cache}/edgereel-kubernetes

# The tests give each pod a network of its own.
if ! command -v ip >/dev/null; then
  sudo=
  [ "$(id -u)" = 0 ] || sudo=sudo
  $sudo apt-get -qq update
  $sudo apt-get -qq install iproute2
  echo "installed: iproute2"
fi
if [ "$(cat "$folder/installed" 2>/dev/null)" = "$packages" ]; then
  echo "there already: $packages"
  exit
fi
if ! command -v micromamba >/dev/null; then
  echo "cannot install without micromamba; wanted, of conda-forge: $packages" >&2
  exit 1
fi
rm -rf "$folder"
# shellcheck disable=SC2086 # one word a package
micromamba create --yes --quiet --prefix "$folder" --override-channels --channel conda-forge $packages
echo "$packages" >"$folder/installed"
echo "installed in $folder: $packages"
