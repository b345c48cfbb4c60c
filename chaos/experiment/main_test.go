package experiment

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"testing"
)

// built is the directory of the node binaries that the tests share.
var built struct {
	sync.Mutex
	dir string
}

func TestMain(m *testing.M) {
	var err error
	if built.dir, err = os.MkdirTemp("", "edgereel-experiment-*"); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	defer func() { _ = os.RemoveAll(built.dir) }()
	m.Run()
}

// binary returns the node binary with the given build tags, and builds it on first use.
func binary(t *testing.T, tags string) string {
	t.Helper()
	if testing.Short() {
		t.Skip("starts processes")
	}
	built.Lock()
	defer built.Unlock()
	path := filepath.Join(built.dir, tags, "edgereel")
	if _, err := os.Stat(path); err == nil {
		return path
	}
	build := exec.CommandContext(t.Context(), "go", "build", "-tags="+tags, "-o", path, "../../cmd/edgereel")
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("build: %v\n%s", err, out)
	}
	return path
}
