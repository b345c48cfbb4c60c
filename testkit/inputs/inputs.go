// Package inputs tells Go's test cache what a test's child processes read. The cache
// records only the files and variables that the test process itself looks at, so it would
// otherwise report an earlier pass after a change to a program or script.
package inputs

import (
	"errors"
	"flag"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"
)

// modified maps each declared file to its modification time when it was first declared.
var modified *sync.Map

// Files declares files, and directories with everything in them except
// node_modules, which a lock file describes. It fails the test if a path does not exist.
func Files(tb testing.TB, paths ...string) {
	tb.Helper()
	for _, root := range paths {
		err := filepath.WalkDir(root, func(path string, entry fs.DirEntry, err error) error {
			switch {
			case err != nil:
				return err
			case entry.IsDir() && entry.Name() == "node_modules":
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
	if modified == nil {
		return errors.New("the package's TestMain must run inputs.Watch")
	}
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

// Watch returns a suite whose result is not cached if a declared file changes while it runs.
// The go command examines the inputs only afterwards, so it would attribute the result to
// an edit that was never tested. A package that declares inputs must run it in TestMain.
func Watch(tests Suite) Suite { return watched{tests} }

// Suite runs a package's tests and returns the exit code, as *testing.M does.
type Suite interface{ Run() int }

type watched struct{ tests Suite }

func (w watched) Run() int {
	modified = new(sync.Map)
	code := w.tests.Run()
	for path, declared := range modified.Range {
		if info, err := os.Stat(path.(string)); err != nil || !info.ModTime().Equal(declared.(time.Time)) {
			Unknown()
		}
	}
	return code
}

// Unknown keeps the package's result out of the cache, for inputs that cannot be declared.
// The go command caches nothing if the log of inputs is missing.
func Unknown() {
	_ = os.Remove(flag.Lookup("test.testlogfile").Value.String()) // an uncached run has no log
}

// Variables declares environment variables.
func Variables(names ...string) {
	for _, name := range names {
		os.Getenv(name)
	}
}

// Checkout declares the files below root that git does not ignore, and returns their paths
// relative to root. Unlike a walk, it does not depend on build output or on .git. Outside a
// git checkout, it returns an error and the result is not cached.
func Checkout(tb testing.TB, root string) ([]string, error) {
	tb.Helper()
	out, err := exec.CommandContext(tb.Context(), "git", "-C", root, "ls-files", "-z", "--cached", "--others", "--exclude-standard").Output()
	if err != nil {
		Unknown()
		return nil, err
	}
	names := strings.Split(strings.TrimSuffix(string(out), "\x00"), "\x00")
	if err := declareBelow(root, names); err != nil {
		tb.Fatal(err)
	}
	return names, nil
}

// declareBelow also declares the files' directories, whose modification times reveal added files.
func declareBelow(root string, names []string) error {
	seen := map[string]bool{}
	for _, name := range names {
		for ; !seen[name]; name = filepath.Dir(name) {
			seen[name] = true
			if err := declare(filepath.Join(root, name)); err != nil && !errors.Is(err, fs.ErrNotExist) {
				return err
			}
		}
	}
	return nil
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
				Variables(name)
			case "open", "stat":
				_, _ = os.Stat(name) // the absence of a file is an input too
			}
		}
	})
	return "-test.testlogfile=" + path
}
