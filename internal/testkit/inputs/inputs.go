// Package inputs tells Go's test cache what a test's child processes read. The cache
// records only the files and variables that the test process itself looks at, so it would
// otherwise report an earlier pass after a change to a program or script.
package inputs

import (
	"flag"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"
)

// modified maps each declared file to its modification time when it was first declared.
var modified sync.Map

// Files declares files, and directories with everything in them except .git and
// node_modules, which a lock file describes. It fails the test if a path does not exist.
func Files(tb testing.TB, paths ...string) {
	tb.Helper()
	tb.Cleanup(DiscardIfChanged)
	for _, root := range paths {
		err := filepath.WalkDir(root, func(path string, entry fs.DirEntry, err error) error {
			switch {
			case err != nil:
				return err
			case entry.IsDir() && (entry.Name() == "node_modules" || entry.Name() == ".git"):
				return fs.SkipDir
			}
			return declare(path)
		})
		if err != nil {
			tb.Fatal(err)
		}
	}
}

func declare(path string) error {
	path, err := filepath.Abs(path)
	if err != nil {
		return err
	}
	info, err := os.Stat(path)
	if err == nil {
		modified.LoadOrStore(path, info.ModTime())
	}
	return err
}

// DiscardIfChanged keeps this run out of the cache if a declared file has changed. The go
// command examines the inputs only after the run, so it would attribute the result to an
// edit that was never tested. It caches nothing if the log of inputs is missing.
func DiscardIfChanged() {
	for path, declared := range modified.Range {
		if info, err := os.Stat(path.(string)); err != nil || !info.ModTime().Equal(declared.(time.Time)) {
			_ = os.Remove(flag.Lookup("test.testlogfile").Value.String()) // an uncached run has no log
			return
		}
	}
}

// OfChild returns a flag for a test binary that the test starts in its own directory. When
// the test ends, the child's inputs become its own.
func OfChild(tb testing.TB) string {
	tb.Helper()
	path := filepath.Join(tb.TempDir(), "inputs")
	tb.Cleanup(func() {
		log, err := os.ReadFile(path)
		if err != nil {
			tb.Errorf("the child did not record its inputs: %v", err)
		}
		for line := range strings.SplitSeq(string(log), "\n") {
			switch operation, name, _ := strings.Cut(line, " "); operation {
			case "getenv":
				os.Getenv(name)
			case "open", "stat":
				_, _ = os.Stat(name) // the absence of a file is an input too
			}
		}
	})
	return "-test.testlogfile=" + path
}
