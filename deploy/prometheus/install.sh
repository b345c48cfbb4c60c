#!/bin/sh
# Installs prometheus and promtool for the alert tests. It extracts only the binaries from
# the Debian package, so no service is started.
set -eu

if command -v promtool >/dev/null && command -v prometheus >/dev/null; then
  echo "already installed: prometheus, promtool"
  exit
fi
if ! command -v apt-get >/dev/null; then
  echo "cannot install without apt-get; wanted: prometheus, promtool" >&2
  exit 1
fi
sudo=
[ "$(id -u)" = 0 ] || sudo=sudo
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
# A new machine has no package lists yet, and a mirror may be temporarily slow.
tries=0
until apt-get -qq -o APT::Sandbox::User="$(id -un)" download prometheus >log 2>&1; do
  tries=$((tries + 1))
  if [ $tries = 4 ]; then
    cat log >&2
    exit 1
  fi
  sleep $((tries * 2 - 2))
  $sudo apt-get -qq update || true
done
dpkg-deb --fsys-tarfile prometheus_*.deb | tar -x ./usr/bin/prometheus ./usr/bin/promtool
$sudo install usr/bin/prometheus usr/bin/promtool /usr/local/bin/
echo "installed: prometheus, promtool"
promtool --version | head -n 1
