package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"path/filepath"
	"syscall"
	"text/tabwriter"
	"time"

	"github.com/edgereel/edgereel/chaos/experiment"
	"github.com/edgereel/edgereel/chaos/report"
	"github.com/edgereel/edgereel/chaos/scenario"
	"github.com/edgereel/edgereel/chaos/suite"
)

type suiteCommand struct {
	Scenarios []string      `arg:"" optional:"" help:"Scenario files or names of built-in scenarios. Defaults to all built-in scenarios."`
	Out       string        `required:"" placeholder:"DIR" help:"Directory for the results; it must be new or empty."`
	Least     time.Duration `name:"for" placeholder:"TIME" help:"Cycle through the scenarios for this long, such as 1h. By default each runs once."`
	JSON      bool          `name:"json" help:"Print suite.json instead of tables."`
}

// Help implements kong.HelpProvider.
func (*suiteCommand) Help() string {
	return `Runs each scenario on its own cluster, as the run command does, and writes its report to
a subdirectory. The suite continues after a failure and exits with the code of the
worst verdict. The summary groups the players' recovery times by fault, by the number
of affected nodes and by the round-trip time between regions.

All required binaries must exist before the first run starts; see run --help.

Examples:

    edgereel-chaos suite --out game-day
    edgereel-chaos suite kill-leader freeze-leader --for 30m --out half-hour --json`
}

func (c *suiteCommand) Run(ctx context.Context, std *streams) error {
	if len(c.Scenarios) == 0 {
		c.Scenarios = scenario.ReadyNames()
	}
	one := func(name, dir string) *runCommand {
		return &runCommand{Scenario: name, Out: dir, Game: "comet-spins", Stake: 100}
	}
	var wrong []error
	for _, name := range c.Scenarios {
		if _, err := one(name, "").prepare(ctx, std); err != nil {
			wrong = append(wrong, err)
		}
	}
	if len(wrong) > 0 {
		return usage(errors.Join(wrong...))
	}
	ctx, stop := signal.NotifyContext(ctx, os.Interrupt, syscall.SIGTERM)
	defer stop()
	r, err := suite.Carry(ctx, suite.Config{
		Dir: c.Out, Scenarios: c.Scenarios, Least: c.Least,
		Run: func(ctx context.Context, name, dir string) (*experiment.Result, error) {
			cfg, err := one(name, dir).prepare(ctx, std)
			if err != nil {
				return nil, err
			}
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
