package e2e

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"testing"
)

// root is the top of the clone.
const root = "../../.."

// built is the directory of the binaries that the tests share.
var built struct {
	sync.Mutex
	dir string
}

func TestMain(m *testing.M) {
	var err error
	if built.dir, err = os.MkdirTemp("", "edgereel-chaos-e2e-*"); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	defer func() { _ = os.RemoveAll(built.dir) }()
	m.Run()
}

// binaries builds the named binaries on first use, and returns their directory.
func binaries(t *testing.T, names ...string) string {
	t.Helper()
	built.Lock()
	defer built.Unlock()
	for _, name := range names {
		path := filepath.Join(built.dir, name)
		if _, err := os.Stat(path); err == nil {
			continue
		}
		tags := ""
		if name == "edgereel-faults" {
			name, tags = "edgereel", "faults"
		}
		if out, err := exec.CommandContext(t.Context(), "go", "build", "-tags="+tags, "-o", path, root+"/cmd/"+name).CombinedOutput(); err != nil {
			t.Fatalf("build: %v\n%s", err, out)
		}
	}
	return built.dir
}
