#!/bin/sh
# Installs podman for the image and package tests. With the argument "hosts", it also
# installs Docker Compose and a minimal Debian with systemd into the user's cache directory.
# The tests use that Debian for containers that simulate hosts.
set -eu

sudo=
[ "$(id -u)" = 0 ] || sudo=sudo

# wanted PACKAGE...: installs them if one is missing.
wanted() {
  for package; do
    [ "$(dpkg-query -W -f '${db:Status-Status}' "$package" 2>/dev/null)" = installed ] && continue
    $sudo apt-get -qq update
    $sudo env DEBIAN_FRONTEND=noninteractive apt-get -qq install -y --no-install-recommends "$@" >/dev/null
    echo "installed: $*"
    return
  done
  echo "already installed: $*"
}

wanted podman runc iptables containernetworking-plugins
[ "${1-}" = hosts ] || exit 0

cache=${XDG_CACHE_HOME:-$HOME/.cache}/edgereel
if [ -x "$cache/compose/bin/docker-compose" ]; then
  echo "already installed: Docker Compose in $cache/compose"
else
  micromamba create -q -y -p "$cache/compose" --override-channels -c conda-forge docker-compose==5.5.1
  echo "installed: Docker Compose into $cache/compose"
fi

folder=$cache/debian
if [ -d "$folder" ]; then
  echo "already installed: Debian in $folder"
  exit
fi
wanted debootstrap
$sudo rm -rf "$folder.new"
$sudo debootstrap --variant=minbase --include=systemd,dbus bookworm "$folder.new" >/dev/null
$sudo mv "$folder.new" "$folder"
echo "installed: Debian into $folder"
