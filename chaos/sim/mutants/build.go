package mutants

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
)

// program is the command that hosts simulations.
const program = "github.com/edgereel/edgereel/cmd/edgereel-chaos"

// Build compiles edgereel-chaos with all mutants and returns the path of the binary.
// Its arguments are a directory within an Edgereel checkout and the output directory.
func Build(ctx context.Context, source, into string) (string, error) {
	if _, err := exec.LookPath("go"); err != nil {
		return "", errors.New("mutants are built from source: install Go, and run this in a checkout of Edgereel")
	}
	path := filepath.Join(into, "edgereel-chaos-mutants")
	build := exec.CommandContext(ctx, "go", "build", "-tags", "mutants", "-o", path, program)
	build.Dir = source
	var said bytes.Buffer
	build.Stdout, build.Stderr = &said, &said
	if err := build.Run(); err != nil {
		return "", fmt.Errorf("build the mutants from the source in %q; name a checkout of Edgereel with --source: %w\n%s",
			source, err, strings.TrimSpace(said.String()))
	}
	return path, nil
}
