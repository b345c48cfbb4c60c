// Command simdet runs simulations with byte-for-byte reproducible results.
//
//	tools/simdet.sh sim --stack shards --seed 7 --virtual 10m
//	tools/simdet.sh same -stack shards -seeds 3 -virtual 10m
//	go test -overlay "$(tools/simdet.sh overlay)" ./chaos/sim/shardsim
//
// It builds edgereel-chaos with a patched standard library (see edits.go), in which a
// testing/synctest bubble on one CPU is deterministic. The patches are applied to
// copies of the installed toolchain's files. They support one Go version; with any
// other the command exits with code 3, and nothing else in the project depends on it.
//
// All randomness in such a binary is predictable. Use it only for simulations.
package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"
)

const (
	exitFailed  = 1
	exitUsage   = 2
	exitSkipped = 3
)

const usage = `usage: tools/simdet.sh COMMAND

  sim FLAGS       run edgereel-chaos sim FLAGS deterministically
  same [FLAGS]    run seeds several times and compare their traces (same -h)
  overlay         print the file for go build -overlay

Exit codes: 1 failed or traces differ, 2 usage, 3 skipped: requires ` + goVersion + `;
those of edgereel-chaos otherwise.
`

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	err := run(ctx, os.Args[1:])
	var ended *exec.ExitError
	switch {
	case err == nil:
	case errors.Is(err, errUsage):
		fmt.Fprint(os.Stderr, usage)
		os.Exit(exitUsage)
	case errors.Is(err, errSkipped):
		fmt.Fprintln(os.Stderr, err)
		os.Exit(exitSkipped)
	case errors.As(err, &ended) && ended.ExitCode() > 0:
		os.Exit(ended.ExitCode()) // the child has already printed its error
	default:
		fmt.Fprintln(os.Stderr, "simdet:", err)
		os.Exit(exitFailed)
	}
}

var errUsage = errors.New("usage")

// run executes a command. args excludes the name of the binary.
func run(ctx context.Context, args []string) error {
	if len(args) == 0 {
		return errUsage
	}
	command, args := args[0], args[1:]
	if command != "sim" && command != "same" && (command != "overlay" || len(args) > 0) {
		return errUsage
	}
	overlay, err := prepare(ctx)
	if err != nil {
		return err
	}
	if command == "overlay" {
		fmt.Println(overlay)
		return nil
	}
	folder, err := os.MkdirTemp("", "edgereel-simdet-")
	if err != nil {
		return fmt.Errorf("create a directory for the binary: %w", err)
	}
	defer func() { _ = os.RemoveAll(folder) }()
	program, err := build(ctx, overlay, folder)
	if err != nil {
		return err
	}
	if command == "same" {
		return same(ctx, program, args)
	}
	cmd := exec.CommandContext(ctx, program, append([]string{"sim"}, args...)...) //nolint:gosec // forwarding the user's arguments is intended
	cmd.Stdin, cmd.Stdout, cmd.Stderr = os.Stdin, os.Stdout, os.Stderr
	return cmd.Run()
}

// prepare writes the overlay for the installed toolchain and returns its path.
func prepare(ctx context.Context) (string, error) {
	out, err := exec.CommandContext(ctx, "go", "env", "GOVERSION", "GOROOT").Output()
	if err != nil {
		return "", fmt.Errorf("ask go for its version: %w", err)
	}
	version, root, _ := strings.Cut(strings.TrimSpace(string(out)), "\n")
	if version != goVersion {
		return "", fmt.Errorf("%w: the overlay is for %s, this is %s", errSkipped, goVersion, version)
	}
	source := filepath.Join(root, "src")
	texts, err := patch(source, edits())
	if err != nil {
		return "", err
	}
	cache, err := os.UserCacheDir()
	if err != nil {
		return "", fmt.Errorf("find the cache: %w", err)
	}
	return write(filepath.Join(cache, "edgereel-simdet"), source, texts)
}

// build compiles edgereel-chaos with the overlay. It disables cgo, because C code
// would start its own threads.
func build(ctx context.Context, overlay, folder string) (string, error) {
	fmt.Fprintln(os.Stderr, "building edgereel-chaos; the first time takes two minutes of CPU time")
	program := filepath.Join(folder, "edgereel-chaos")
	cmd := exec.CommandContext(ctx, "go", "build", "-overlay", overlay, "-o", program, "./cmd/edgereel-chaos")
	cmd.Env = append(cmd.Environ(), "CGO_ENABLED=0")
	cmd.Stdout, cmd.Stderr = os.Stderr, os.Stderr
	if err := cmd.Run(); err != nil {
		return "", fmt.Errorf("build edgereel-chaos with the overlay: %w", err)
	}
	return program, nil
}
