// Package benchsuite runs the main benchmarks several times and compares the results
// with a baseline.
//
// Every run is a separate `edgereel bench` process. Runs therefore share no heap, and
// the baseline can be the binary of another release.
package benchsuite

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/edgereel/edgereel/internal/child"
)

// A benchmark is a subcommand of `edgereel bench`, and the figures to take from its JSON.
// It uses only flags that every release has.
type benchmark struct {
	name    string
	flags   string
	onDisk  bool // whether it accepts --data
	metrics []metric
}

type metric struct {
	name, unit     string
	key            string // in the result of numbers
	higherIsBetter bool
}

var benchmarks = []benchmark{
	{"spins", "--players 256 --seconds 4", true, []metric{
		{"rounds", "1/s", "rounds_per_s", true},
		{"server CPU per round", "us", "nodes_us_per_round", false},
		{"p99 of a round", "ms", "p99_ms", false},
	}},
	{"consensus", "--clients 1024 --seconds 3", true, []metric{
		{"durable operations", "1/s", "ops_per_s", true},
		{"CPU per durable operation", "us", "cpu_us_per_op", false},
	}},
	{"failover", "--how freeze --kills 1", true, []metric{
		{"failover after a freeze", "ms", "median_ms", false},
	}},
	{"wasm", "--seconds 1", false, []metric{
		{"simulated rounds per CPU second", "1/s", "rounds per CPU second/sizzling", true},
		{"real-money step", "us", "money step/rust", false},
	}},
}

// Names lists the benchmarks of the suite.
func Names() []string {
	var names []string
	for _, b := range benchmarks {
		names = append(names, b.name)
	}
	return names
}

// Config configures Run.
type Config struct {
	// Programs are the edgereel binaries to measure in turns.
	Programs []string
	// Only selects benchmarks by name. Empty selects all.
	Only []string
	Runs int
	// DataDir is where the clusters keep their files. Empty selects the default.
	DataDir  string
	Progress func(string)
}

// Run returns one report for each program.
func Run(ctx context.Context, cfg Config) ([]*Report, error) {
	reports := make([]*Report, len(cfg.Programs))
	for i := range reports {
		reports[i] = &Report{Schema: 1, Time: time.Now().UTC().Truncate(time.Second), CPUs: runtime.NumCPU(), Platform: runtime.GOOS + "/" + runtime.GOARCH}
	}
	for run := range cfg.Runs {
		for _, b := range benchmarks {
			if len(cfg.Only) > 0 && !slices.Contains(cfg.Only, b.name) {
				continue
			}
			cfg.Progress(fmt.Sprintf("run %d of %d: bench %s %s", run+1, cfg.Runs, b.name, b.flags))
			for turn := range cfg.Programs {
				i := (turn + run) % len(cfg.Programs) // no program always goes first
				if err := b.measure(ctx, cfg.Programs[i], cfg.DataDir, reports[i]); err != nil {
					return nil, fmt.Errorf("%s bench %s: %w", cfg.Programs[i], b.name, err)
				}
			}
		}
	}
	return reports, nil
}

// measure runs the benchmark once and adds its figures to the report.
func (b benchmark) measure(ctx context.Context, program, dataDir string, report *Report) error {
	args := append([]string{"bench", b.name, "--json"}, strings.Fields(b.flags)...)
	if b.onDisk && dataDir != "" {
		args = append(args, "--data", dataDir)
	}
	cmd := exec.CommandContext(ctx, program, args...)
	// Let an interrupted benchmark stop its nodes and remove their files. A second
	// signal would end it at once, so it must not also get the terminal's.
	child.Detach(cmd)
	cmd.Cancel = func() error { return cmd.Process.Signal(os.Interrupt) }
	cmd.WaitDelay = time.Minute
	var stdout, stderr bytes.Buffer
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	err := child.Run(cmd, syscall.SIGKILL)
	if ctx.Err() != nil {
		return ctx.Err()
	}
	if err != nil {
		return fmt.Errorf("%w\n%s", err, bytes.TrimSpace(stderr.Bytes()))
	}
	values, err := numbers(stdout.Bytes())
	if err != nil {
		return fmt.Errorf("read its JSON: %w", err)
	}
	for _, m := range b.metrics {
		if values[m.key] <= 0 {
			return fmt.Errorf("it did not report %q", m.key)
		}
		report.add(m, values[m.key])
	}
	return nil
}

// numbers returns the numeric fields of a benchmark's JSON. The figures of
// `bench wasm` get the key "name/subject".
func numbers(output []byte) (map[string]float64, error) {
	var fields map[string]any
	if err := json.Unmarshal(output, &fields); err != nil {
		return nil, err
	}
	values := map[string]float64{}
	for key, value := range fields {
		values[key], _ = value.(float64)
	}
	figures, _ := fields["figures"].([]any)
	for _, figure := range figures {
		f, _ := figure.(map[string]any)
		values[fmt.Sprint(f["name"], "/", f["subject"])], _ = f["value"].(float64)
	}
	return values, nil
}
