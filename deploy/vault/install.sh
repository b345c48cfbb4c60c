#!/bin/sh
# Installs Vault from conda-forge for the tests of wrapped keys. No service is started, and
# Vault is not part of a release.
set -eu

version=2.0.1
folder=${XDG_CACHE_HOME:-$HOME/.cache}/edgereel/vault
if [ -x "$folder/bin/vault" ] && ls "$folder/conda-meta/vault-$version"-*.json >/dev/null 2>&1; then
  echo "already installed: vault $version in $folder"
  exit
fi
if ! command -v micromamba >/dev/null; then
  echo "cannot install vault without micromamba; install that, or link vault $version to $folder/bin/vault" >&2
  exit 1
fi
micromamba create -q -y -p "$folder" --override-channels -c conda-forge "vault==$version"
echo "installed: vault $version into $folder"
