//go:build unix

package e2e

import (
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/testkit/inputs"
	"github.com/edgereel/edgereel/testkit/tier"
)

const printsVersion = `package main

import "github.com/edgereel/edgereel/internal/stamp"

func main() { println(stamp.WithCommit(stamp.Release)) }
`

// packing creates a repository with our deploy directory, our docs and programs that build quickly.
func packing(t *testing.T) (dir string) {
	t.Helper()
	for _, name := range []string{"bash", "git", "tar", "diff", "dpkg-deb", "sha256sum"} {
		if _, err := exec.LookPath(name); err != nil {
			t.Skipf("there is no %s", name)
		}
	}
	if runtime.GOOS != "linux" {
		t.Skip("needs GNU tar")
	}
	dir = t.TempDir()
	root := filepath.Join("..", "..", "..")
	for _, name := range []string{"deploy", "docs", "internal/stamp"} {
		if err := os.CopyFS(filepath.Join(dir, name), os.DirFS(filepath.Join(root, name))); err != nil {
			t.Fatal(err)
		}
	}
	licence, err := os.ReadFile(filepath.Join(root, "LICENSE"))
	if err != nil {
		t.Fatal(err)
	}
	for name, text := range map[string]string{
		"LICENSE": string(licence), ".gitignore": "/dist/\n", "go.mod": "module github.com/edgereel/edgereel\n\ngo 1.27\n",
		"cmd/edgereel/main.go": printsVersion, "cmd/edgereel-chaos/main.go": printsVersion, "games/README.md": "# Games\n",
		"cmd/edgereel-chaos/README.md": "# Chaos testing\n", "chaos/scenario/FORMAT.md": "# Scenarios\n",
	} {
		path := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	commitAll(t, dir)
	return dir
}

// commitAll commits a directory's files, because a release is built from a commit.
func commitAll(t *testing.T, dir string) {
	t.Helper()
	in(t, dir, "git", "init", "-q")
	in(t, dir, "git", "add", ".")
	in(t, dir, "git", "-c", "user.name=a", "-c", "user.email=a@example.com", "commit", "-q", "-m", "all")
}

// in runs a command in a folder and gives what it prints.
func in(t *testing.T, dir, name string, args ...string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), name, args...)
	cmd.Dir = dir
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%s %q: %v\n%s", name, args, err, out)
	}
	return string(out)
}

var packageInPage = regexp.MustCompile(`[./]*(edgereel[-_]\d\S*(?:deb|tar\.gz))`)

// A release is the same to the byte wherever it is made, and has what the manual installs.
func TestPackages(t *testing.T) {
	tier.CI(t)
	dir := packing(t)
	if out := in(t, dir, "sh", "-c", "! deploy/release.sh 77.0.0 amd64"); !strings.Contains(out, "this source is version "+programRelease) {
		t.Errorf("another version is refused with: %s", out)
	}
	sums := in(t, dir, "deploy/release.sh", "amd64")
	again := filepath.Join(t.TempDir(), "again")
	in(t, dir, "git", "clone", "-q", dir, again)
	if other := in(t, again, "deploy/release.sh", "amd64"); other != sums {
		t.Errorf("made twice:\n%s%s", sums, other)
	}
	page, err := os.ReadFile(filepath.Join("..", "..", "..", "docs", "operate", "install.md"))
	if err != nil {
		t.Fatal(err)
	}
	named := map[string]bool{}
	for _, match := range packageInPage.FindAllStringSubmatch(string(page), -1) {
		named[match[1]] = true
		if _, err := os.Stat(filepath.Join(dir, "dist", match[1])); err != nil {
			t.Errorf("docs/operate/install.md names a file that no release has: %v", err)
		}
	}
	if len(named) != 2 {
		t.Errorf("docs/operate/install.md names %q, want an archive and a package", slices.Sorted(maps.Keys(named)))
	}
	files := in(t, filepath.Join(dir, "dist"), "tar", "-tf", "edgereel-"+programRelease+"-linux-amd64.tar.gz")
	for _, name := range []string{"edgereel", "edgereel-chaos", "LICENSE", "NOTICES", "compose.yaml", "compose.backup.yaml", "image/Containerfile", "systemd/edgereel.service", "helm/edgereel/Chart.yaml"} {
		if !strings.Contains(files, "edgereel-"+programRelease+"-linux-amd64/"+name+"\n") {
			t.Errorf("the archive has no %s:\n%s", name, files)
		}
	}
	deb := filepath.Join(dir, "dist", "edgereel_"+programRelease+"_amd64.deb")
	unpacked := t.TempDir()
	in(t, dir, "dpkg-deb", "--raw-extract", deb, unpacked)
	for _, name := range []string{
		"usr/bin/edgereel", "usr/bin/edgereel-chaos", "usr/lib/systemd/system/edgereel.service", "usr/share/doc/edgereel/copyright",
		"usr/lib/systemd/system/edgereel-drill.service", "usr/lib/systemd/system/edgereel-drill.timer",
		"usr/lib/systemd/system/edgereel-analytics.service",
	} {
		if _, err := os.Stat(filepath.Join(unpacked, name)); err != nil {
			t.Errorf("the package: %v", err)
		}
	}
	// Help texts name pages by their paths in the repository.
	in(t, unpacked, "tar", "-xf", filepath.Join(dir, "dist", "edgereel-"+programRelease+"-linux-amd64.tar.gz"))
	for _, installed := range []string{"usr/share/doc/edgereel", "edgereel-" + programRelease + "-linux-amd64"} {
		for _, name := range []string{
			"docs", "games/README.md", "cmd/edgereel-chaos/README.md", "chaos/scenario/FORMAT.md",
			"deploy/prometheus/prometheus.yaml", "deploy/prometheus/edgereel.rules.yaml", "deploy/grafana", "deploy/helm/edgereel",
		} {
			in(t, dir, "diff", "-r", name, filepath.Join(unpacked, installed, name))
		}
	}
	// The linker ignores a wrong -X, so only the binaries show whether they were stamped.
	if want := programRelease + " " + in(t, dir, "git", "rev-parse", "HEAD")[:12] + "\n"; runtime.GOARCH == "amd64" {
		for _, installed := range []string{"usr/bin", "edgereel-" + programRelease + "-linux-amd64"} {
			for _, name := range []string{"edgereel", "edgereel-chaos"} {
				if got := in(t, unpacked, filepath.Join(unpacked, installed, name)); got != want {
					t.Errorf("%s/%s has the version %q, want %q", installed, name, got, want)
				}
			}
		}
	}
	for _, script := range []string{"postinst", "prerm", "postrm"} {
		in(t, unpacked, "sh", "-n", filepath.Join("DEBIAN", script))
	}
}

// A project can install a release's TypeScript client, and import each of its modules.
func TestPackages_Client(t *testing.T) {
	tier.CI(t)
	if _, err := exec.LookPath("npm"); err != nil {
		lacking(t, "there is no npm: install Node.js")
	}
	dir := packing(t)
	root := filepath.Join("..", "..", "..")
	for _, name := range []string{"src", ".npmrc", ".gitignore", "README.md", "package.json", "package-lock.json", "tsconfig.json"} {
		path := filepath.Join("sdk", "client", "typescript", name)
		inputs.Files(t, filepath.Join(root, path))
		in(t, root, "cp", "-r", "--parents", path, dir)
	}
	commitAll(t, dir)
	// The client needs no Go, and builds even if npm omits dev dependencies by default.
	in(t, dir, "env", "GOROOT=/nonexistent", "NODE_ENV=production", "deploy/release.sh", programRelease, "client")
	const file = "edgereel-client-" + programRelease + ".tgz"
	if checked := in(t, filepath.Join(dir, "dist"), "sha256sum", "--check", "SHA256SUMS"); !strings.Contains(checked, file) {
		t.Errorf("SHA256SUMS lacks the client:\n%s", checked)
	}
	project := t.TempDir()
	in(t, project, "npm", "install", "--offline", "--no-audit", "--prefix", ".", filepath.Join(dir, "dist", file))
	in(t, project, "node", "--input-type=module", "--eval", `
		import { Player } from "@edgereel/client";
		import { Controls } from "@edgereel/client/game";
		import { launch } from "@edgereel/client/page";`)
	for _, name := range []string{"LICENSE", "README.md", "dist/index.d.ts"} {
		if _, err := os.Stat(filepath.Join(project, "node_modules/@edgereel/client", name)); err != nil {
			t.Error(err)
		}
	}
}

// The image holds the program of a release, and starts it.
func TestPackages_Image(t *testing.T) {
	tier.CI(t)
	podman, err := exec.LookPath("podman")
	if err != nil {
		lacking(t, "there is no podman: run deploy/image/install.sh")
	}
	if runtime.GOARCH != "amd64" {
		t.Skip("makes an image for amd64")
	}
	dir := packing(t)
	in(t, dir, "deploy/release.sh", "amd64")
	in(t, dir, "tar", "-xf", "dist/edgereel-"+programRelease+"-linux-amd64.tar.gz")
	unpacked := filepath.Join(dir, "edgereel-"+programRelease+"-linux-amd64")
	// Storage of its own: nothing is left, and this kind works on every file system.
	run, err := os.MkdirTemp("/tmp", "podman") //nolint:usetesting // podman takes no long path for it
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(run) })
	storage := []string{"--storage-driver", "vfs", "--root", t.TempDir(), "--runroot", run}
	in(t, unpacked, podman, append(storage, "build", "--file", "image/Containerfile", "--tag", "edgereel", ".")...)
	entry := in(t, dir, podman, append(storage, "image", "inspect", "--format", "{{.Config.Entrypoint}} {{.Config.User}}", "edgereel")...)
	if !strings.HasSuffix(entry, "[/usr/bin/edgereel] 65532:65532\n") {
		t.Errorf("the image starts %s", entry)
	}
}
