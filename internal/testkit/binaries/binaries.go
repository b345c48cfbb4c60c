// Package binaries builds this module's commands for the tests of one package.
package binaries

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
)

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
	m.Run()
}

// Dir builds the named commands on first use, and returns their directory. The name
// edgereel-faults stands for edgereel with the build tag "faults".
func Dir(t *testing.T, names ...string) string {
	t.Helper()
	built.Lock()
	defer built.Unlock()
	for _, name := range names {
		path := filepath.Join(built.dir, name)
		if _, err := os.Stat(path); err == nil {
			continue
		}
		command, faults := strings.CutSuffix(name, "-faults")
		tags := "-tags="
		if faults {
			tags += "faults"
		}
		if out, err := exec.CommandContext(t.Context(), "go", "build", tags, "-o", path, "github.com/edgereel/edgereel/cmd/"+command).CombinedOutput(); err != nil {
			t.Fatalf("build %s: %v\n%s", name, err, out)
		}
	}
	return built.dir
}
