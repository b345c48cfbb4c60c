package cli

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/edgereel/edgereel/cmd/internal/bench/benchsuite"
	"github.com/edgereel/edgereel/internal/durable"
)

const maxBenchRuns = 100

type benchSuite struct {
	Save    string   `help:"Save the results to FILE." placeholder:"FILE" type:"path"`
	Compare string   `help:"Compare with the results in FILE." placeholder:"FILE" type:"existingfile" xor:"baseline"`
	Against string   `help:"Compare with another Edgereel binary, measuring both in turns." placeholder:"FILE" type:"existingfile" xor:"baseline"`
	Only    []string `help:"Run only these of spins, consensus, failover and wasm." placeholder:"NAME"`
	Runs    int      `help:"Runs of each benchmark (default ${default})." default:"5" placeholder:"N"`
	Parent  string   `name:"data" help:"Create the temporary directories in DIR." placeholder:"DIR" type:"existingdir"`
	JSON    bool     `help:"Print JSON, see docs/cli-json.md."`
}

func (*benchSuite) Help() string {
	return `Measures complete rounds, durable operations, failover and the game sandbox. This
takes a few minutes; keep the machine otherwise idle.

A result is "better" or "worse" than the baseline if both have at least four runs,
their ranges do not overlap, and their medians differ by 3% or more. Otherwise it is
"unclear". On a shared machine, whose speed varies over time, prefer --against to a
saved run.

The exit code is 0 even if a result is worse, and 1 if a benchmark fails.

Examples:
  edgereel bench --save before.json
  edgereel bench --compare before.json
  edgereel bench --against ./edgereel-v0.8.0 --only spins,consensus`
}

// Run runs the suite and prints the results.
func (b *benchSuite) Run(ctx context.Context, std *streams) error {
	cfg, err := b.config()
	if err != nil {
		return err
	}
	baseline, err := b.savedRun()
	if err != nil {
		return err
	}
	ctx, stop := benchContext(ctx)
	defer stop()
	cfg.Progress = func(text string) { fmt.Fprintln(std.err, text) }
	reports, err := benchsuite.Run(ctx, cfg)
	if err != nil {
		return stopped(err)
	}
	report := reports[0]
	if b.Against != "" {
		baseline = reports[1]
	}
	if baseline != nil {
		report.Compare(baseline)
		if baseline.CPUs != report.CPUs || baseline.Platform != report.Platform {
			fmt.Fprintf(std.err, "The baseline is from a different machine: %q with %d CPUs.\n", baseline.Platform, baseline.CPUs)
		}
	}
	// The results are printed even if they cannot be saved.
	if b.Save != "" {
		err = durable.Write(b.Save, 0o644, func(file *os.File) error { return printJSON(file, report) })
	}
	if b.JSON {
		return errors.Join(printJSON(std.out, report), err)
	}
	return errors.Join(report.Print(std.out), err)
}

// config checks the flags before minutes are spent on measuring.
func (b *benchSuite) config() (benchsuite.Config, error) {
	cfg := benchsuite.Config{Only: b.Only, Runs: b.Runs, DataDir: b.Parent}
	if b.Runs < 1 || b.Runs > maxBenchRuns {
		return cfg, usage("--runs must be between 1 and %d", maxBenchRuns)
	}
	for _, name := range b.Only {
		if !slices.Contains(benchsuite.Names(), name) {
			return cfg, usage("--only accepts %s, not %q", strings.Join(benchsuite.Names(), ", "), name)
		}
	}
	if _, err := os.Stat(filepath.Dir(b.Save)); err != nil {
		return cfg, usage("--save needs an existing directory: %v", err)
	}
	self, err := os.Executable()
	if err != nil {
		return cfg, fmt.Errorf("find this program: %w", err)
	}
	cfg.Programs = []string{self}
	if b.Against != "" {
		if _, err := exec.LookPath(b.Against); err != nil {
			return cfg, usage("--against needs a binary; for a saved run, use --compare: %v", err)
		}
		cfg.Programs = append(cfg.Programs, b.Against)
	}
	return cfg, nil
}

// savedRun reads the file of --compare. It returns nil without that flag.
func (b *benchSuite) savedRun() (report *benchsuite.Report, err error) {
	if b.Compare == "" {
		return nil, nil
	}
	file, err := os.Open(b.Compare)
	if err != nil {
		return nil, err
	}
	defer func() { _ = file.Close() }() // only read
	if report, err = benchsuite.Read(file); err != nil {
		return nil, usage("--compare needs a file written by --save: %s: %v", b.Compare, err)
	}
	return report, nil
}
