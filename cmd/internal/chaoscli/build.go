package chaoscli

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
)

// ErrBuild means that a binary could not be built from the clone.
var ErrBuild = errors.New("the build failed")

var moduleLine = regexp.MustCompile(`(?m)^module github\.com/edgereel/edgereel\s*$`)

// buildableClone returns the root of the clone that contains the working directory. It
// returns "" outside a clone, or if Go is not installed.
func buildableClone() string {
	dir, err := os.Getwd()
	if _, missing := exec.LookPath("go"); err != nil || missing != nil {
		return ""
	}
	// The search continues past other go.mod files, because the clone has nested modules.
	for {
		if text, err := os.ReadFile(filepath.Join(dir, "go.mod")); err == nil && moduleLine.Match(text) {
			return dir
		}
		if dir == filepath.Dir(dir) {
			return ""
		}
		dir = filepath.Dir(dir)
	}
}

// build compiles v into a private directory, so that a node that restarts during a run
// never gets the binary of another build.
func (f *Finder) build(ctx context.Context, v Variant, root string) (_ Binary, err error) {
	if f.built == "" {
		if f.built, err = os.MkdirTemp("", "edgereel-chaos-bin-*"); err != nil {
			return Binary{}, fmt.Errorf("%w; set TMPDIR to a writable directory: %w", ErrBuild, err)
		}
	}
	fmt.Fprintf(f.Progress, "building %s from %s; the first build can take a few minutes\n", v, root)
	path := filepath.Join(f.built, string(v))
	build := exec.CommandContext(ctx, "go", v.buildArgs(path)...)
	build.Dir = root
	if out, err := build.CombinedOutput(); err != nil {
		return Binary{}, fmt.Errorf("%w; fix the errors of `%s` in %s: %w\n%s", ErrBuild, v.BuildCommand(), root, err, bytes.TrimSpace(out))
	}
	return v.At(ctx, path)
}
