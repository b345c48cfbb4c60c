#!/bin/sh
# Installs the programs that the analytics and backup tests run: PostgreSQL, PgBouncer, Redis and rclone
# from Debian, and DuckDB and SeaweedFS from conda-forge. The tests start their own servers.
set -eu

missing=
ls /usr/lib/postgresql/*/bin/postgres >/dev/null 2>&1 || missing=postgresql
[ -x /usr/sbin/pgbouncer ] || command -v pgbouncer >/dev/null || missing="$missing pgbouncer"
command -v redis-server >/dev/null || missing="$missing redis-server"
command -v rclone >/dev/null || missing="$missing rclone"
if [ -n "$missing" ]; then
  sudo=
  [ "$(id -u)" = 0 ] || sudo=sudo
  $sudo apt-get -qq update
  # shellcheck disable=SC2086 # one word per package
  $sudo env DEBIAN_FRONTEND=noninteractive apt-get -qq install -y --no-install-recommends $missing >/dev/null
  echo "installed: $missing"
fi
PROGRAM=weed "$(dirname "$0")/../../tools/conda-run.sh" seaweedfs=4.18 version
PROGRAM=duckdb exec "$(dirname "$0")/../../tools/conda-run.sh" duckdb-cli=1.5.1 --version
