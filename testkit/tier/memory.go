package tier

import (
	"fmt"
	"os"
	"runtime/debug"
)

// Suite runs a package's tests and returns the exit code, as *testing.M does.
type Suite interface{ Run() int }

// InMemory returns a suite whose t.TempDir directories are on a memory file system,
// so that its tests do not wait for fsync. The directories stay on disk in the long
// tier, if GOTMPDIR is set, or if the machine has no such file system with enough space.
// The tests must not execute the files that they write, which the mount may forbid.
// The suite also trades memory for less garbage collection.
func InMemory(tests Suite) Suite { return inMemory{tests} }

type inMemory struct{ tests Suite }

func (m inMemory) Run() int {
	debug.SetGCPercent(400)
	root, found := memoryRoot()
	if !found || isLong() || os.Getenv("GOTMPDIR") != "" {
		return m.tests.Run()
	}
	dir, err := os.MkdirTemp(root, "edgereel-")
	if err != nil {
		return m.tests.Run()
	}
	defer func() { _ = os.RemoveAll(dir) }()
	if err := os.Setenv("GOTMPDIR", dir); err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	return m.tests.Run()
}
