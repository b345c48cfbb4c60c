package chaoscli

import (
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// This file finds or builds the node binaries that scenarios run.

// Variant is a build of the node binary. Its value is the binary's file name.
type Variant string

// The variants that scenarios run.
const (
	Ordinary Variant = "edgereel"
	Faults   Variant = "edgereel-faults"
)

// buildArgs returns the arguments of the go command that builds v in a clone.
func (v Variant) buildArgs(output string) []string {
	args := []string{"build"}
	if v == Faults {
		args = append(args, "-tags", "faults")
	}
	return append(args, "-o", output, "./cmd/edgereel")
}

// BuildCommand returns the shell command that builds v in a clone.
func (v Variant) BuildCommand() string { return "go " + strings.Join(v.buildArgs(string(v)), " ") }

// Binary is an executable file with the output of its version command.
type Binary struct{ Path, Version string }

// Resolve returns the absolute path of a binary that the user named.
func (v Variant) Resolve(path string) (string, error) {
	if !isFile(path) {
		return "", fmt.Errorf("%s is not a regular file; correct the path, or build the binary with `%s`", path, v.BuildCommand())
	}
	return filepath.Abs(path)
}

// At returns the binary at path, if it can serve as v.
func (v Variant) At(ctx context.Context, path string) (Binary, error) {
	path, err := v.Resolve(path)
	if err != nil {
		return Binary{}, err
	}
	b := Binary{path, "unknown"}
	if out, err := exec.CommandContext(ctx, path, "version").Output(); err == nil {
		b.Version = strings.TrimSpace(string(out))
	}
	if v == Faults && !strings.Contains(b.Version, "+faults") {
		return Binary{}, fmt.Errorf("a scenario needs a build with fault injection, but %s is %q; build one with `%s`", path, b.Version, v.BuildCommand())
	}
	return b, nil
}

// Finder provides the binaries that the user did not name. Call Close after their last use.
type Finder struct {
	// Progress receives a line that says where each binary comes from.
	Progress io.Writer

	built string // temporary directory
}

// Find returns the binary next to this executable, because the two were installed
// together. If there is none, Find builds it from the clone that contains the working
// directory. PATH comes last, because a binary there may be older than the clone, and
// the verdict would then say nothing about the user's changes.
func (f *Finder) Find(ctx context.Context, v Variant) (Binary, error) {
	path := besideExecutable(string(v))
	if path == "" {
		if root := buildableClone(); root != "" {
			return f.build(ctx, v, root)
		}
		var err error
		if path, err = exec.LookPath(string(v)); err != nil {
			return Binary{}, fmt.Errorf("cannot find %s next to this binary or in PATH; run this command in a clone of Edgereel with Go installed, "+
				"or run `%s` in a clone and put the result in PATH", v, v.BuildCommand())
		}
	}
	b, err := v.At(ctx, path)
	if err == nil {
		fmt.Fprintf(f.Progress, "using %s (%s)\n", b.Path, b.Version)
	}
	return b, err
}

// Close removes the binaries that Find built.
func (f *Finder) Close() {
	if err := os.RemoveAll(f.built); err != nil {
		fmt.Fprintf(f.Progress, "the temporary binaries remain, and you can delete them: %v\n", err)
	}
}

// besideExecutable returns the path of a file in this executable's directory, or "".
func besideExecutable(name string) string {
	self, err := os.Executable()
	if path := filepath.Join(filepath.Dir(self), name); err == nil && isFile(path) {
		return path
	}
	return ""
}

func isFile(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.Mode().IsRegular()
}
