#!/usr/bin/env bash
# Compares the exported Go declarations with those of every release.
# "--write RELEASE COMMIT" records a release; the commit must be in this clone.
set -euo pipefail
cd "$(dirname "$0")/.."
case "${1:-}" in
"") exec go -C tools run ./exports -root .. ;;
--write)
	release=${2:?name the release, such as v0.2.0} commit=${3:?name the commit of the release}
	if ! git cat-file -e "$commit^{commit}" 2>/dev/null; then
		echo "this clone has no commit $commit; get the whole history: git fetch --unshallow" >&2
		exit 1
	fi
	checkout=$(mktemp -d)
	trap 'rm -rf "$checkout"' EXIT
	git archive "$commit" | tar -x -C "$checkout"
	mkdir -p "tools/exports/$release"
	touch "tools/exports/$release/accepted.txt"
	go -C tools run ./exports -root "$checkout" -write "$release"
	;;
*)
	echo "usage: tools/exports.sh [--write RELEASE COMMIT]" >&2
	exit 2
	;;
esac
