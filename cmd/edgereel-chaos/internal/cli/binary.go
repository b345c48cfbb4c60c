package cli

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// program is a variant of the node binary, with the flags that build it.
type program struct{ name, flags string }

// The binaries that scenarios run.
var (
	ordinary    = program{"edgereel", ""}
	faultsBuild = program{"edgereel-faults", "-tags faults "}
)

// faultsMark appears in the version string of a build that supports fault injection.
const faultsMark = "+faults"

func (p program) advice() string {
	return fmt.Sprintf("build one with `go build %s-o %s ./cmd/edgereel` and pass it with --binary", p.flags, p.name)
}

// find sets *path to the absolute path of the node binary. If *path is empty, find
// looks for the binary next to this executable and then in $PATH.
func (p program) find(path *string) error {
	if *path == "" {
		self, err := os.Executable()
		if err == nil {
			if beside := filepath.Join(filepath.Dir(self), p.name); isFile(beside) {
				*path = beside
				return nil
			}
		}
		found, err := exec.LookPath(p.name)
		if err != nil {
			return fmt.Errorf("cannot find %s next to this binary or in PATH; %s", p.name, p.advice())
		}
		*path = found
	}
	if !isFile(*path) {
		return fmt.Errorf("%s is not a regular file; %s", *path, p.advice())
	}
	full, err := filepath.Abs(*path)
	*path = full
	return err
}

func isFile(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.Mode().IsRegular()
}

// buildOf returns the output of the binary's version command.
func buildOf(ctx context.Context, binary string) string {
	out, err := exec.CommandContext(ctx, binary, "version").Output()
	if err != nil {
		return "unknown"
	}
	return strings.TrimSpace(string(out))
}
