#!/usr/bin/env bash
# Fails if a program that imports the public Go packages of the latest release would no longer compile.
set -euo pipefail
cd "$(dirname "$0")/.."

PUBLIC=(client api/edgereel/v1 sdk/go)
# The deliberate breaks since the latest release, as this script prints them. Each needs an upgrade step.
ACCEPTED=()

commit=$(sed -n 's/.* = Release{.*Commit: "\([0-9a-f]*\)".*/\1/p' testkit/released/release.go | tail -n 1)
if ! git cat-file -e "$commit^{commit}"; then
	echo "nothing was compared, because this clone lacks commit $commit; run git fetch --unshallow" >&2
	exit 1
fi
apidiff=$(go -C tools tool -n apidiff)
old=$(mktemp -d)
trap 'rm -rf "$old"' EXIT
git archive "$commit" | tar -x -C "$old"

for package in "${PUBLIC[@]}"; do
	(cd "$old/$package" && "$apidiff" -w "$old/exported" .)
	(cd "$package" && "$apidiff" -incompatible "$old/exported" .) | sed "s|^- |$package: |"
done >"$old/found"

# apidiff exits with 0 whatever it finds.
if ! diff <(printf '%s\n' "${ACCEPTED[@]}" | sed '/^$/d' | sort) <(sort "$old/found"); then
	echo "the changes after > break programs written for commit $commit, and the accepted ones after < no longer occur" >&2
	exit 1
fi
