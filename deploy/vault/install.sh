#!/bin/sh
# Installs conda-forge's Vault where the tests of wrapped keys look for it, and says what
# it did. It is for tests only: no service begins to run, and nothing of it is shipped.
set -eu

version=2.0.1
folder=${XDG_CACHE_HOME:-$HOME/.cache}/edgereel/vault
if [ -x "$folder/bin/vault" ] && ls "$folder/conda-meta/vault-$version"-*.json >/dev/null 2>&1; then
  echo "there already: vault $version in $folder"
  exit
fi
if ! command -v micromamba >/dev/null; then
  echo "cannot install vault without micromamba; install that, or link vault $version to $folder/bin/vault" >&2
  exit 1
fi
micromamba create -q -y -p "$folder" --override-channels -c conda-forge "vault==$version"
echo "installed: vault $version into $folder"
