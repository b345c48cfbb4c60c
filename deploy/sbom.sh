#!/usr/bin/env bash
# Writes a CycloneDX SBOM for each archive that deploy/release.sh has put into dist/,
# and adds it to dist/SHA256SUMS. An SBOM lists the Go modules in both binaries.
# Needs micromamba, to install syft.
#
#   deploy/sbom.sh VERSION
set -euo pipefail
cd "$(dirname "$0")/.."
export SYFT_CHECK_FOR_APP_UPDATE=false

version=${1:?usage: deploy/sbom.sh VERSION}
for archive in "dist/edgereel-$version-linux-"*.tar.gz; do
	if [ ! -f "$archive" ]; then
		echo "dist has no archive of version $version; run deploy/release.sh $version first" >&2
		exit 1
	fi
	sbom=$(basename "$archive" .tar.gz).cdx.json
	tools/conda-run.sh syft=1.44.0 scan "file:$archive" --source-name edgereel --source-version "$version" \
		--output "cyclonedx-json=dist/$sbom"
	for wanted in pkg:golang/github.com/hashicorp/raft@ '-[a-z0-9]*/edgereel"' '-[a-z0-9]*/edgereel-chaos"'; do
		if ! grep -q -e "$wanted" "dist/$sbom"; then
			echo "dist/$sbom does not list the modules of both binaries: nothing matches $wanted" >&2
			exit 1
		fi
	done
	(cd dist && sed -i "/  $sbom\$/d" SHA256SUMS && sha256sum "$sbom" | tee -a SHA256SUMS)
done
