package chaoscli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"os/signal"
	"path/filepath"
	"syscall"
	"text/tabwriter"
	"time"

	"github.com/edgereel/edgereel/chaos/experiment"
	"github.com/edgereel/edgereel/chaos/experiment/report"
	"github.com/edgereel/edgereel/chaos/experiment/suite"
	"github.com/edgereel/edgereel/chaos/scenario"
)

type suiteCommand struct {
	Scenarios []string      `arg:"" optional:"" help:"Scenario files or names of built-in scenarios. Defaults to all built-in scenarios."`
	Out       string        `placeholder:"DIR" help:"Directory for the results; it must be new or empty. Defaults to a new one in chaos-results."`
	Least     time.Duration `name:"for" placeholder:"TIME" help:"Cycle through the scenarios for this long, such as 1h. By default each runs once."`
	Shards    *int          `placeholder:"N" help:"Number of shards, each with at least one player. Overrides every scenario."`
	JSON      bool          `name:"json" help:"Print suite.json instead of tables."`
}

// Help implements kong.HelpProvider.
func (*suiteCommand) Help() string {
	return `Runs each scenario on its own cluster, as the run command does, and writes its report to
a subdirectory. The suite continues after a failure and exits with the code of the
worst verdict. The summary groups the players' recovery times by fault, by the number
of affected nodes and by the round-trip time between regions.

Before the first run, the suite checks every scenario, prints how long it will take,
and finds or builds the node binaries; see run --help.

Examples:

    edgereel-chaos suite --out game-day
    edgereel-chaos suite kill-leader power-loss --shards 12
    edgereel-chaos suite kill-leader freeze-leader --for 30m --out half-hour --json`
}

func (c *suiteCommand) Run(ctx context.Context, std *streams) error {
	if len(c.Scenarios) == 0 {
		c.Scenarios = scenario.ReadyNames()
	}
	all, err := c.prepareAll()
	if err != nil {
		return usage(err)
	}
	fmt.Fprintf(std.err, "== the suite will take about %.0f min\n", math.Ceil(c.estimate(all).Minutes()))
	ctx, stop := signal.NotifyContext(ctx, os.Interrupt, syscall.SIGTERM)
	defer stop()
	finder := &Finder{Progress: std.err}
	defer finder.Close()
	found, err := c.findBinaries(ctx, finder, all)
	if err != nil {
		return binaryFailure(ctx, err)
	}
	c.Out = cmp.Or(c.Out, defaultOut("suite"))
	r, err := suite.Carry(ctx, suite.Config{
		Dir: c.Out, Scenarios: c.Scenarios, Least: c.Least,
		Run: func(ctx context.Context, name, dir string) (*experiment.Result, error) {
			p := all[name]
			cfg := p.config(std, found[p.variant()], dir, 0)
			cfg.Game, cfg.StakeMinor = "comet-spins", 100
			r, err := experiment.Run(ctx, cfg)
			if err != nil {
				return nil, err
			}
			return r, writeReport(dir, r)
		},
		Progress: func(text string) { fmt.Fprintln(std.err, "==", text) },
	})
	if err != nil {
		return err
	}
	return concludeSuite(std, c.Out, r, c.JSON)
}

// prepareAll returns the scenarios by name, or the problems of all of them.
func (c *suiteCommand) prepareAll() (map[string]prepared, error) {
	if err := checkShards(c.Shards); err != nil {
		return nil, err
	}
	all, errs := map[string]prepared{}, make([]error, len(c.Scenarios))
	for i, name := range c.Scenarios {
		all[name], errs[i] = prepare(name, c.Shards, 0)
	}
	return all, errors.Join(errs...)
}

// findBinaries looks for each binary once, however many scenarios need it.
func (c *suiteCommand) findBinaries(ctx context.Context, finder *Finder, all map[string]prepared) (map[Variant]Binary, error) {
	found, errs := map[Variant]Binary{}, make([]error, len(c.Scenarios))
	for i, name := range c.Scenarios {
		v := all[name].variant()
		if _, tried := found[v]; tried {
			continue
		}
		if found[v], errs[i] = finder.Find(ctx, v); errors.Is(errs[i], ErrBuild) {
			break // the other build would repeat the compiler's errors
		}
	}
	return found, errors.Join(errs...)
}

// runOverhead is roughly how long a run needs to start its cluster and verify its ledgers.
const runOverhead = 8 * time.Second

// estimate returns the expected duration of the runs. A run that starts before the end
// of --for is completed.
func (c *suiteCommand) estimate(all map[string]prepared) (total time.Duration) {
	for i := 0; i < len(c.Scenarios) || total < c.Least; i++ {
		p := all[c.Scenarios[i%len(c.Scenarios)]]
		total += time.Duration(p.Hypothesis.For+p.Length) + runOverhead
	}
	return total
}

// concludeSuite writes the report, prints the totals and returns an error that carries
// the exit code.
func concludeSuite(std *streams, dir string, r *suite.Result, asJSON bool) error {
	file, err := os.Create(filepath.Join(dir, reportFile))
	if err != nil {
		return fmt.Errorf("write the report: %w", err)
	}
	if err := errors.Join(report.WriteSuite(file, r), file.Close()); err != nil {
		return err
	}
	return outputResult(std, r, r.ExitCode, asJSON, func() { printSuite(std.out, dir, r) })
}

func printSuite(out io.Writer, dir string, r *suite.Result) {
	w := tabwriter.NewWriter(out, 0, 4, 2, ' ', 0)
	fmt.Fprintln(w, "RUN\tVERDICT\tACKED\tUNKNOWN\tREFUSED\tLOST\tRTO P99\tMAX")
	for _, run := range r.Runs {
		fmt.Fprintf(w, "%s\t%s\t%d\t%d\t%d\t%d\t%.0f ms\t%.0f ms\n", run.Folder, run.Verdict, run.Acknowledged, run.Unknown, run.Refused, run.RPO.Operations, run.RTO.P99MS, run.RTO.MaxMS)
	}
	fmt.Fprintln(w)
	fmt.Fprintln(w, "FAULT\tTAKES\tRTT\tFAULTS\tPLAYERS\tRTO P50\tP99\tMAX")
	for _, f := range r.Recoveries {
		fmt.Fprintf(w, "%s\t%s\t%.0f ms\t%d\t%d\t%.0f ms\t%.0f ms\t%.0f ms\n", f.Fault, f.Hits, f.RTTMS, f.Faults, f.RTO.Count, f.RTO.P50MS, f.RTO.P99MS, f.RTO.MaxMS)
	}
	_ = w.Flush()
	fmt.Fprintf(out, "\n%d runs in %s: %d acknowledged, %d unknown, %d refused; lost %d operations.\n",
		len(r.Runs), time.Duration(r.Seconds*float64(time.Second)).Round(time.Second), r.Acknowledged, r.Unknown, r.Refused, r.RPO.Operations)
	for _, run := range r.Runs {
		for _, reason := range run.Reasons {
			fmt.Fprintf(out, "%s: %s\n", run.Folder, reason)
		}
	}
	fmt.Fprintf(out, "%s. The report is %s.\n", r.Verdict, filepath.Join(dir, reportFile))
}
