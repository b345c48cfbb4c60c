#!/bin/sh
# Installs the compilers for the kits on Debian and its derivatives. Rust and C
# come from apt, and npm installs AssemblyScript into the kit. Go and Node.js
# must come from their own sites.
#
#   sdk/install.sh LANG...      rust, assemblyscript, c, go, or all
#   sdk/install.sh newest       beside the usual ones: Debian's newest clang, and conda-forge's
#                               newest Rust, which needs micromamba and 2 GB in ~/.cache/edgereel
#   sdk/install.sh client       what builds and tests the TypeScript client and the pages, Chromium included
set -eu

here=$(cd "$(dirname "$0")" && pwd)
usage() {
  echo "usage: sdk/install.sh rust|assemblyscript|c|go|all|newest|client..." >&2
  exit 2
}
[ $# -gt 0 ] || usage
[ "$*" != all ] || set -- rust assemblyscript c go

# packages CHECK-COMMAND PACKAGE... installs the packages unless CHECK-COMMAND succeeds.
packages() {
  if sh -c "$1" >/dev/null 2>&1; then
    shift
    echo "there already: $*"
    return
  fi
  shift
  if ! command -v apt-get >/dev/null; then
    echo "cannot install without apt-get; wanted: $*" >&2
    exit 1
  fi
  sudo=
  [ "$(id -u)" = 0 ] || sudo=sudo
  apt="$sudo env DEBIAN_FRONTEND=noninteractive apt-get -qq -o Dpkg::Use-Pty=0"
  # Update the package lists only if the install fails, as it does on a fresh machine.
  if ! $apt install -y --no-install-recommends "$@" >/dev/null 2>&1; then
    $apt update
    $apt install -y --no-install-recommends "$@" >/dev/null
  fi
  echo "installed: $*"
}

# need_node does not install Node.js, because Debian's is too old.
need_node() {
  if ! command -v npm >/dev/null || ! node -e 'process.exit(parseInt(process.versions.node) >= 26 ? 0 : 1)' 2>/dev/null; then
    echo "Node.js 26 or newer is missing: install it with npm from https://nodejs.org" >&2
    exit 1
  fi
}

# node_packages DIRECTORY installs the packages of the directory's lock file, unless it has not
# changed since the last time. "npm ci" first deletes node_modules, which a test may be using.
node_packages() {
  if [ "$1/node_modules/.package-lock.json" -nt "$1/package-lock.json" ]; then
    echo "there already: $1/node_modules"
  else
    (cd "$1" && npm ci --ignore-scripts --silent)
    echo "installed: $1/node_modules"
  fi
}

# newest_rust installs Rust where the tests look for it. Delete the directory to upgrade.
newest_rust() {
  folder=${XDG_CACHE_HOME:-$HOME/.cache}/edgereel/rust
  if [ -x "$folder/bin/rustc" ] && [ -d "$folder/lib/rustlib/wasm32-unknown-unknown" ]; then
    echo "there already: rust in $folder"
  elif command -v micromamba >/dev/null; then
    micromamba create -q -y -p "$folder" --override-channels -c conda-forge 'rust>=1.82' rust-std-wasm32-unknown-unknown
    echo "installed: rust into $folder"
  else
    echo "cannot install the newest Rust without micromamba; install that, or link a toolchain with wasm32-unknown-unknown to $folder" >&2
    exit 1
  fi
  "$folder/bin/rustc" --version
}

for language in "$@"; do
  case $language in
  rust)
    # rustc with the library for wasm32, and the linker it calls.
    packages '/usr/bin/rustc --version && /usr/bin/cargo --version && command -v wasm-ld && test -d /usr/lib/rustlib/wasm32-unknown-unknown' \
      rustc cargo libstd-rust-dev-wasm32 lld
    /usr/bin/rustc --version
    ;;
  c)
    packages 'command -v clang && command -v wasm-ld' clang lld
    clang --version | head -n 1
    ;;
  newest)
    # Modules must load whichever compiler version a studio uses. The pinned Go and
    # AssemblyScript compilers are already the newest.
    newest() { apt-cache pkgnames clang- | grep -xE 'clang-[0-9]+' | sort -V | tail -n 1; }
    clang=$(newest)
    if [ -z "$clang" ]; then # the lists of a fresh machine are empty
      sudo=
      [ "$(id -u)" = 0 ] || sudo=sudo
      $sudo apt-get -qq update
      clang=$(newest)
    fi
    packages "command -v $clang && command -v wasm-ld-${clang#clang-}" "$clang" "lld-${clang#clang-}"
    "$clang" --version | head -n 1
    newest_rust
    ;;
  assemblyscript)
    need_node
    node_packages "$here/assemblyscript"
    node "$here/assemblyscript/node_modules/assemblyscript/bin/asc.js" --version
    ;;
  client)
    need_node
    packages 'command -v chromium' chromium
    node_packages "$here/client/typescript"
    node_packages "${here%/*}/web"
    ;;
  go)
    if ! command -v go >/dev/null; then
      echo "go is missing: install Go 1.24 or newer from https://go.dev/dl/" >&2
      exit 1
    fi
    go version
    ;;
  *) usage ;;
  esac
done
