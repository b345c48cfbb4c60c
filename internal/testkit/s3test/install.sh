#!/bin/sh
# Installs SeaweedFS from conda-forge as the S3 server for tests. No service is started.
set -eu

PROGRAM=weed exec "$(dirname "$0")/../../../tools/conda-run.sh" seaweedfs=4.18 version
