#!/bin/sh
# Installs what tests the image and the package, and says what it did: podman, and with
# "debian" a small Debian with systemd, in the user's cache, for containers that stand for hosts.
set -eu

sudo=
[ "$(id -u)" = 0 ] || sudo=sudo

# wanted PROGRAM...: Debian's packages have the programs' names.
wanted() {
  for program; do
    command -v "$program" >/dev/null && continue
    $sudo apt-get -qq update
    $sudo env DEBIAN_FRONTEND=noninteractive apt-get -qq install -y --no-install-recommends "$@" >/dev/null
    echo "installed: $*"
    return
  done
  echo "there already: $*"
}

wanted podman runc podman-compose
[ "${1-}" = debian ] || exit 0

folder=${XDG_CACHE_HOME:-$HOME/.cache}/edgereel/debian
if [ -d "$folder" ]; then
  echo "there already: Debian in $folder"
  exit
fi
wanted debootstrap
mkdir -p "$(dirname "$folder")"
$sudo rm -rf "$folder.new"
$sudo debootstrap --variant=minbase --include=systemd,dbus bookworm "$folder.new" >/dev/null
$sudo mv "$folder.new" "$folder"
echo "installed: Debian into $folder"
