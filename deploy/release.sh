#!/usr/bin/env bash
# Builds a release from HEAD: an archive and a Debian package for each architecture, with the
# static binaries edgereel and edgereel-chaos and the docs, the TypeScript client as an npm
# package, and SHA256SUMS. The output is reproducible for the same commit and toolchains.
# Needs git and GNU tar, Go and dpkg-deb for an architecture, and npm for the client.
#
#   deploy/release.sh                 everything, into dist/
#   deploy/release.sh amd64           this architecture only
#   deploy/release.sh client          the TypeScript client only
#   deploy/release.sh VERSION ...     the same, but fails unless the source has that version
set -euo pipefail
cd "$(dirname "$0")/.."
umask 022
export LC_ALL=C TZ=UTC

version_file=internal/stamp/stamp.go
version=$(git show "HEAD:$version_file" | sed -n 's/^const Release = "\(.*\)"$/\1/p')
if [[ ! $version =~ ^[0-9]+\.[0-9]+\.[0-9]+(-[0-9A-Za-z.]+)?$ ]]; then
	echo "nothing was built: $version_file needs a version like 1.2.0 or 1.2.0-rc.1" >&2
	exit 2
fi
case ${1-} in
"$version") shift ;;
-*)
	echo "usage: deploy/release.sh [VERSION] [ARCHITECTURE...] [client]" >&2
	exit 2
	;;
*.*)
	echo "nothing was built: this source is version $version, not $1; omit the version, or commit it in $version_file" >&2
	exit 2
	;;
esac
[ $# -gt 0 ] || set -- client amd64 arm64

commit=$(git rev-parse HEAD)
SOURCE_DATE_EPOCH=$(git log -1 --format=%ct "$commit") # dpkg-deb also uses this
export SOURCE_DATE_EPOCH
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
# Build only from committed files.
mkdir -p "$work/source" dist
git archive "$commit" | tar -x -C "$work/source"

commands=(./cmd/edgereel ./cmd/edgereel-chaos)

# build ARCHITECTURE DIR. GOFLAGS is not empty, because Go would then use what `go env -w` has saved.
build() {
	local stamp=github.com/edgereel/edgereel/internal/stamp
	(cd "$work/source" && CGO_ENABLED=0 GOOS=linux GOARCH=$1 GOAMD64=v1 GOARM64=v8.0 GOEXPERIMENT='' GOFLAGS=-mod=readonly GOWORK=off \
		go build -trimpath -buildvcs=false -gcflags=all=-dwarf=false -ldflags "-s -w -X $stamp.Revision=${commit:0:12}" -o "$2/" "${commands[@]}")
}

# notices prints the licences and notices that must accompany the binaries' dependencies.
notices() {
	local module folder file
	{
		echo "Go $(go env GOVERSION)	$(go env GOROOT)"
		(cd "$work/source" && GOOS=linux GOARCH=amd64 CGO_ENABLED=0 GOFLAGS=-mod=readonly GOWORK=off go list -deps -f '{{with .Module}}{{if not .Main}}{{.Path}} {{.Version}}	{{.Dir}}{{end}}{{end}}' "${commands[@]}")
	} | sort -u | while IFS=$'\t' read -r module folder; do
		for file in "$folder"/*; do
			case ${file##*/} in
			LICEN[CS]E* | COPYING* | NOTICE*) printf '==== %s: %s\n\n' "$module" "${file##*/}" && cat "$file" && echo ;;
			esac
		done
	done
}

# install_docs DIR installs the manual, the monitoring files, the chart and the files that the
# manual links to, under the same paths.
install_docs() {
	local linked path
	(
		cd "$work/source"
		linked=$(grep -rohP '\]\((\.\./){2,}\K[^)#]+' docs | sort -u)
		for path in docs CONTRIBUTING.md SECURITY.md storage/FORMAT.md deploy/prometheus deploy/grafana deploy/helm/edgereel $linked; do
			[ ! -e "$path" ] || find "$path" -type f -exec install -D -m 644 {} "$1/{}" \;
		done
	)
}

# archive DIR FILE writes a tarball with a fixed file order, timestamps and owners.
archive() {
	tar -C "$(dirname "$1")" --format=ustar --sort=name --mtime="@$SOURCE_DATE_EPOCH" --owner=0 --group=0 --numeric-owner \
		-cf - "$(basename "$1")" | gzip -9n >"$2"
}

# package DIR ARCHITECTURE FILE builds a Debian package from an archive's files.
package() {
	local root="$work/debian-$2" script size
	install -D -m 755 -t "$root/usr/bin" "$1/edgereel" "$1/edgereel-chaos"
	install -D -m 644 -t "$root/usr/lib/systemd/system" "$1"/systemd/*
	install -D -m 644 "$1/LICENSE" "$root/usr/share/doc/edgereel/copyright"
	install -m 644 "$1/NOTICES" "$root/usr/share/doc/edgereel/"
	install_docs "$root/usr/share/doc/edgereel"
	size=$(find "$root" -type f -exec cat {} + | wc -c) # du would depend on the file system
	mkdir "$root/DEBIAN"
	for script in postinst prerm postrm; do
		install -m 755 "$work/source/deploy/debian/$script" "$root/DEBIAN/$script"
	done
	cat >"$root/DEBIAN/control" <<-CONTROL
		Package: edgereel
		Version: ${version/-/\~}
		Architecture: $2
		Maintainer: The Edgereel authors <edgereel@users.noreply.github.com>
		Installed-Size: $((size / 1024 + 32))
		Depends: passwd
		Section: net
		Priority: optional
		Homepage: https://github.com/edgereel/edgereel
		Description: backend for slot games that survives the loss of a region
		 Contains the edgereel service, which runs one cluster node, the
		 command-line tool for operators, studios and auditors, and edgereel-chaos
		 for game days. The manual is in /usr/share/doc/edgereel/docs.
	CONTROL
	dpkg-deb --root-owner-group -Zgzip --build "$root" "$3" >/dev/null
}

# pack_client DIR writes the TypeScript client's npm package, with the release's version.
pack_client() (
	# Work on a copy, so that install_docs finds no build output.
	cp -r "$work/source/sdk/client/typescript" "$work/client"
	cd "$work/client"
	cp "$work/source/LICENSE" .
	# The README's relative links would lead nowhere in node_modules.
	sed -i "s|](\.\./\.\./\.\./|](https://github.com/edgereel/edgereel/blob/$commit/|g" README.md
	npm ci --include=dev --ignore-scripts --prefer-offline # NODE_ENV=production would omit the compiler
	npm pkg set "version=$version"
	npm pack --ignore-scripts=false --loglevel=warn --pack-destination "$1" # the prepack script compiles
)

made=()
for target; do
	if [ "$target" = client ]; then
		pack_client "$PWD/dist" >&2
		made+=("edgereel-client-$version.tgz")
		continue
	fi
	[ -e "$work/NOTICES" ] || notices >"$work/NOTICES"
	name=edgereel-$version-linux-$target
	folder=$work/$name
	mkdir -p "$folder/systemd" "$folder/image"
	build "$target" "$folder"
	chmod 755 "$folder/edgereel" "$folder/edgereel-chaos"
	install -m 644 "$work/source/LICENSE" "$work/NOTICES" "$work"/source/deploy/compose*.yaml "$work/source/deploy/games.haproxy.cfg" "$folder/"
	install -m 644 "$work"/source/deploy/systemd/* "$folder/systemd/"
	install -m 644 "$work/source/deploy/image/Containerfile" "$folder/image/"
	(cd "$work/source/deploy" && find helm/edgereel -type f -exec install -D -m 644 {} "$folder/{}" \;)
	install_docs "$folder"
	archive "$folder" "dist/$name.tar.gz"
	package "$folder" "$target" "dist/edgereel_${version}_$target.deb"
	made+=("$name.tar.gz" "edgereel_${version}_$target.deb")
done
(cd dist && sha256sum "${made[@]}" | tee SHA256SUMS)
