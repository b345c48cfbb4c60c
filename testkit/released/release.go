// Package released supports the compatibility tests. It builds the binaries of
// earlier releases, records their responses, and compares the current build's
// responses with the recordings.
//
// A response is recorded as a pattern: JSON in which placeholders replace the
// values that vary between runs. Additional fields, list elements, commands and
// flags do not count as differences.
package released

import (
	"encoding/json"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/edgereel/edgereel/internal/filelock"
)

// Release is a published version of Edgereel.
type Release struct {
	// Version is the version that the release's nodes report, such as "0.2.0".
	Version string
	Commit  string
	// LedgerVersion is the newest version of the ledger's rules that the release knows.
	LedgerVersion int
}

// The releases whose stored data the current build must open. Only the programs of the latest one
// must work with it.
var (
	V010 = Release{Version: "0.1.0", Commit: "d713114", LedgerVersion: 4}
	V020 = Release{Version: "0.2.0", Commit: "d6449d9", LedgerVersion: 5}
	V030 = Release{Version: "0.3.0", Commit: "abb33be7", LedgerVersion: 6}
	V040 = Release{Version: "0.4.0", Commit: "30fa98f1", LedgerVersion: 7}
	V050 = Release{Version: "0.5.0", Commit: "a93803c4", LedgerVersion: 8}
	V060 = Release{Version: "0.6.0", Commit: "1f8e0155", LedgerVersion: 9}
	V070 = Release{Version: "0.7.0", Commit: "e8378a08", LedgerVersion: 10}
	V080 = Release{Version: "0.8.0", Commit: "8627faba", LedgerVersion: 11}
	V090 = Release{Version: "0.9.0", Commit: "2b0db2a2", LedgerVersion: 12}
	All  = []Release{V010, V020, V030, V040, V050, V060, V070, V080, V090}
)

// Latest returns the newest release.
func Latest() Release { return All[len(All)-1] }

// Before reports whether r is older than other.
func (r Release) Before(other Release) bool { return slices.Index(All, r) < slices.Index(All, other) }

// String returns the release's name, such as "v0.2.0".
func (r Release) String() string { return "v" + r.Version }

// Each runs test as a subtest for every release.
func Each(t *testing.T, test func(*testing.T, Release)) {
	t.Helper()
	Since(t, All[0], test)
}

// Since runs test as a subtest for first and every later release.
func Since(t *testing.T, first Release, test func(*testing.T, Release)) {
	t.Helper()
	InTurn(t, From(first), test)
}

// From returns first and every later release.
func From(first Release) []Release { return slices.Clone(All[slices.Index(All, first):]) }

// InTurn runs test as a subtest for each of the releases.
func InTurn(t *testing.T, releases []Release, test func(*testing.T, Release)) {
	t.Helper()
	for _, r := range releases {
		t.Run(r.String(), func(t *testing.T) { test(t, r) })
	}
}

// Together is like InTurn, but runs two subtests for each CPU at once, which is twice what t.Parallel
// allows. It is for real-time clusters, which wait about half of the time. Neither the caller nor
// the subtests should call t.Parallel, so that this load does not disturb other tests.
func Together(t *testing.T, releases []Release, test func(*testing.T, Release)) {
	t.Helper()
	var subtests sync.WaitGroup
	running := make(chan struct{}, 2*runtime.GOMAXPROCS(0))
	for _, r := range slices.Backward(releases) { // later releases take longer
		running <- struct{}{}
		subtests.Go(func() {
			defer func() { <-running }()
			t.Run(r.String(), func(t *testing.T) { test(t, r) })
		})
	}
	subtests.Wait()
}

// Older is like Since, but leaves out the latest release.
func Older(t *testing.T, first Release, test func(*testing.T, Release)) {
	t.Helper()
	InTurn(t, All[slices.Index(All, first):len(All)-1], test)
}

// Program returns the path of the release's edgereel binary.
func (r Release) Program(t *testing.T) string {
	t.Helper()
	return r.Binary(t, "edgereel")
}

// Binary returns the path of the binary built from the release's cmd/name. A
// release never changes, so the binary is built once and kept in the user's cache
// directory. The caller must not modify it.
func (r Release) Binary(t *testing.T, name string) string {
	t.Helper()
	return r.cached(t, name, func(path string) { r.build(t, name, path) })
}

// PatchedProgram builds the release's edgereel binary with one text replaced in one source
// file. It lets a test set an option that has no flag.
func (r Release) PatchedProgram(t *testing.T, file, old, replacement string) string {
	t.Helper()
	dir, original := t.TempDir(), filepath.Join(r.Source(t), file)
	content, err := os.ReadFile(original)
	if err != nil || strings.Count(string(content), old) != 1 {
		t.Fatalf("%s must contain %q once: %v", original, old, err)
	}
	patched, overlay, path := filepath.Join(dir, "patched.go"), filepath.Join(dir, "overlay.json"), filepath.Join(dir, "edgereel")
	content = []byte(strings.Replace(string(content), old, replacement, 1))
	files, err := json.Marshal(map[string]map[string]string{"Replace": {original: patched}})
	if err := errors.Join(err, os.WriteFile(patched, content, 0o600), os.WriteFile(overlay, files, 0o600)); err != nil { //nolint:gosec // the test's own directory
		t.Fatal(err)
	}
	r.build(t, "edgereel", path, "-overlay", overlay)
	return path
}

func (r Release) build(t *testing.T, name, path string, flags ...string) {
	t.Helper()
	// Up to v0.3.0 the version is this variable. The linker ignores it in a release that lacks it.
	stamp := "-ldflags=-w -X github.com/edgereel/edgereel/internal/stamp.Release=" + r.Version
	// With -trimpath, packages that have not changed since the release come from the build cache.
	args := []string{"-C", r.Source(t), "build", "-trimpath", "-buildvcs=false", stamp, "-o", path}
	run(t, "go", slices.Concat(args, flags, []string{"./cmd/" + name})...)
}

// Source returns a cached directory with the release's source. If the clone lacks
// the release's commit, Source skips the test, or fails it in CI.
func (r Release) Source(t *testing.T) string {
	t.Helper()
	return r.cached(t, "source", func(path string) {
		if err := exec.CommandContext(t.Context(), "git", "cat-file", "-e", r.Commit+"^{commit}").Run(); err != nil {
			stop := t.Skipf
			if os.Getenv("CI") == "true" {
				stop = t.Fatalf
			}
			stop("this clone lacks commit %s (%s); run git fetch --unshallow: %v", r.Commit, r, err)
		}
		top := strings.TrimSpace(run(t, "git", "rev-parse", "--show-toplevel"))
		run(t, "git", "-C", top, "archive", "--prefix=source/", "--output", path+".tar", r.Commit)
		run(t, "tar", "-x", "-C", filepath.Dir(path), "-f", path+".tar")
	})
}

// cached returns the path of a cache entry, calling create if it is missing. Concurrent tests
// wait for the one that creates it. It is renamed into place, so an interruption leaves no part of it.
// Only the long tier may use the source and the programs of an older release.
func (r Release) cached(t *testing.T, name string, create func(path string)) string {
	t.Helper()
	if r != Latest() && !r.Recording() && os.Getenv("EDGEREEL_LONG") == "" {
		t.Fatalf("building %s takes minutes, so this test must start with tier.Long", r)
	}
	cache, err := os.UserCacheDir()
	if err != nil {
		cache = t.TempDir()
	}
	dir := filepath.Join(cache, "edgereel-test", r.Commit+"-"+runtime.GOOS+"-"+runtime.GOARCH)
	path := filepath.Join(dir, name)
	if err := os.MkdirAll(dir, 0o750); err != nil {
		t.Fatal(err)
	}
	defer lock(t, path+".lock")()
	if _, err := os.Stat(path); err == nil {
		return path
	}
	staging, err := os.MkdirTemp(dir, "staging") //nolint:usetesting // a rename cannot cross file systems
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = os.RemoveAll(staging) }()
	create(filepath.Join(staging, name))
	if err := os.Rename(filepath.Join(staging, name), path); err != nil && !os.IsExist(err) {
		t.Fatal(err)
	}
	return path
}

// lock waits for an exclusive lock on a file, which it creates.
func lock(t *testing.T, path string) (unlock func()) {
	t.Helper()
	file, err := os.OpenFile(path, os.O_CREATE|os.O_RDWR, 0o600)
	if err != nil {
		t.Fatal(err)
	}
	if err := filelock.Lock(file); err != nil {
		t.Fatal(errors.Join(err, file.Close()))
	}
	return func() {
		if err := errors.Join(filelock.Unlock(file), file.Close()); err != nil {
			t.Error(err)
		}
	}
}

func run(t *testing.T, name string, args ...string) string {
	t.Helper()
	var stderr strings.Builder
	cmd := exec.CommandContext(t.Context(), name, args...)
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s: %v\n%s", cmd, err, stderr.String())
	}
	return string(out)
}
