#!/bin/sh
# Installs the tools for the chart's tests: helm, kubectl, an API server and etcd. They go
# into the user's cache directory, where the tests look first, so existing installations are
# not replaced. No service is started.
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
  echo "already installed: $packages"
  exit
fi
if ! command -v micromamba >/dev/null; then
  echo "cannot install without micromamba; required conda-forge packages: $packages" >&2
  exit 1
fi
rm -rf "$folder"
# shellcheck disable=SC2086 # split the list into packages
micromamba create --yes --quiet --prefix "$folder" --override-channels --channel conda-forge $packages
echo "$packages" >"$folder/installed"
echo "installed in $folder: $packages"
