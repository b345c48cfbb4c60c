package chaoscli

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"path/filepath"
	"strings"
	"time"

	"github.com/edgereel/edgereel/chaos/experiment"
	"github.com/edgereel/edgereel/chaos/scenario"
	"github.com/edgereel/edgereel/internal/textfile"
)

// prepared is a valid scenario to which --shards and --times have been applied.
type prepared struct {
	*scenario.Scenario
	text []byte
	// command repeats the run, apart from its seed.
	command string
}

// prepare reads and validates a scenario before anything is built or started.
func prepare(name string, shards *int, times int) (prepared, error) {
	command := "edgereel-chaos run " + name
	s, text, err := readScenario(name)
	if err == nil && shards != nil {
		command += fmt.Sprintf(" --shards %d", *shards)
		s, text, err = withShards(name, s, text, *shards)
	}
	if err == nil && times != 0 {
		command += fmt.Sprintf(" --times %d", times)
		s, text, err = scenario.Times(name, text, times)
	}
	if err != nil {
		return prepared{}, err
	}
	return prepared{s, text, command}, experiment.Check(s)
}

// variant returns the node binary that the scenario needs.
func (p prepared) variant() Variant {
	if experiment.NeedsFaults(p.Scenario) {
		return Faults
	}
	return Ordinary
}

// config describes one run of the scenario. A seed of 0 picks a random seed.
func (p prepared) config(std *streams, binary Binary, dir string, seed uint64) experiment.Config {
	if seed == 0 {
		seed = 1 + uint64(rand.Uint32()) //nolint:gosec // not security-sensitive
	}
	return experiment.Config{
		Scenario: p.Scenario, Text: p.text, Dir: dir, Executable: binary.Path, Build: binary.Version, Seed: seed,
		Replay:   fmt.Sprintf("%s --seed %d --out NEW", p.command, seed),
		Progress: func(text string) { fmt.Fprintln(std.err, text) },
	}
}

// defaultOut returns the results directory for a command without --out.
func defaultOut(name string) string {
	return filepath.Join("chaos-results", name+time.Now().Format("-20060102-150405"))
}

// binaryFailure adds the exit code to an error from finding or building a binary.
func binaryFailure(ctx context.Context, err error) error {
	switch {
	case ctx.Err() != nil:
		return &failure{experiment.Aborted.ExitCode(), errors.New("the run was interrupted before any node started")}
	case errors.Is(err, ErrBuild):
		return err
	}
	return usage(err)
}

// readScenario reads a scenario file, or the built-in scenario of that name.
func readScenario(name string) (*scenario.Scenario, []byte, error) {
	if !strings.ContainsAny(name, "./\\") {
		return scenario.Ready(name)
	}
	text, err := textfile.ReadFile(name)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil, fmt.Errorf("no scenario file %s; `edgereel-chaos scenarios` lists the built-in scenarios", name)
	}
	if err != nil {
		return nil, nil, fmt.Errorf("read scenario: %w", err)
	}
	s, err := scenario.Parse(name, text)
	return s, text, err
}
