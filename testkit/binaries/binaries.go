// Package binaries builds this module's commands for the tests of one package. A change
// to a command's source reruns those tests.
package binaries

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/edgereel/edgereel/internal/stamp"
	"github.com/edgereel/edgereel/testkit/inputs"
)

// Release is the version that the binaries report.
const Release = stamp.Release

const module = "github.com/edgereel/edgereel"

var built struct {
	sync.Mutex
	dir string
}

// Main runs a package's tests and removes the binaries afterwards. Call it from TestMain.
func Main(m *testing.M) {
	var err error
	if built.dir, err = os.MkdirTemp("", "edgereel-binaries-*"); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	defer func() { _ = os.RemoveAll(built.dir) }()
	inputs.Watch(m).Run()
}

// Path builds a command on first use, and returns its path. The names edgereel-faults and
// edgereel-mutants stand for edgereel with that build tag. With -short, it skips the test.
func Path(t *testing.T, name string) string {
	t.Helper()
	if testing.Short() {
		t.Skip("starts real processes")
	}
	built.Lock()
	defer built.Unlock()
	if built.dir == "" {
		t.Fatal("the package's TestMain must call binaries.Main")
	}
	path := filepath.Join(built.dir, name)
	if _, err := os.Stat(path); err == nil {
		return path
	}
	tags, source := "-tags=", module+"/cmd/"+name
	for _, tag := range []string{"faults", "mutants"} {
		if command, tagged := strings.CutSuffix(source, "-"+tag); tagged {
			tags, source = tags+tag, command
		}
	}
	inputs.Packages(t, tags, source)
	if out, err := exec.CommandContext(t.Context(), "go", "build", "-buildvcs=false", tags, "-ldflags=-w", "-o", path, source).CombinedOutput(); err != nil {
		t.Fatalf("build %s: %v\n%s", name, err, out)
	}
	return path
}

// Dir builds the named commands like Path, and returns their directory.
func Dir(t *testing.T, names ...string) string {
	t.Helper()
	for _, name := range names {
		Path(t, name)
	}
	return built.dir
}
