package chaoscli

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"text/tabwriter"

	"github.com/edgereel/edgereel/chaos/experiment"
	"github.com/edgereel/edgereel/chaos/experiment/report"
)

const reportFile = "report.html"

type runCommand struct {
	Scenario string `arg:"" help:"A scenario file, or the name of a built-in scenario."`
	Out      string `placeholder:"DIR" help:"Directory for the results; it must be new or empty. Defaults to a new one in chaos-results."`
	Binary   string `placeholder:"FILE" help:"The Edgereel binary to run. By default it is found or built, as described above."`
	Other    string `placeholder:"FILE" help:"The binary that upgrade faults switch to. Both binaries must be v0.8.0 or newer, because an older cluster cannot roll. Defaults to --binary."`
	Seed     uint64 `help:"Seed for all random choices; 0 picks a random seed." default:"0"`
	Times    int    `placeholder:"N" help:"Total number of injections of the repeating faults. Overrides the scenario."`
	Shards   *int   `placeholder:"N" help:"Number of shards, each with at least one player. Overrides the scenario."`
	Game     string `help:"The game that the test players play." default:"comet-spins"`
	Stake    int64  `help:"The stake per round, in minor units." default:"100"`
	JSON     bool   `name:"json" help:"Print result.json instead of a table."`
}

// Help implements kong.HelpProvider.
func (*runCommand) Help() string {
	return `Starts the cluster that the scenario's target describes, as real processes on loopback
with a proxy between the nodes. It needs no root privileges. Test players play
throughout the run. Faults are injected only once the steady state holds, and
unsupported faults are rejected before any node starts. Ctrl-C heals all faults and
aborts the run.

The nodes run the Edgereel binary next to this one. If there is none, it is built from
the clone that contains the working directory. Outside a clone, or without Go, it is
taken from PATH. Some scenarios need edgereel-faults, a build with fault injection,
which is found or built in the same way; see the RUN column of the scenarios command.

Examples:

    edgereel-chaos run kill-one-region
    edgereel-chaos run kill-leader --shards 12 --out first-run
    edgereel-chaos run kill-busiest-leader --times 10 --out ten-kills
    edgereel-chaos run ./my-scenario.yaml --out night --seed 7 --json`
}

func (c *runCommand) Run(ctx context.Context, std *streams) error {
	if err := checkShards(c.Shards); err != nil {
		return usage(err)
	}
	p, err := prepare(c.Scenario, c.Shards, c.Times)
	if err == nil && c.Other != "" {
		c.Other, err = p.variant().Resolve(c.Other)
	}
	if err != nil {
		return usage(err)
	}
	ctx, stop := signal.NotifyContext(ctx, os.Interrupt, syscall.SIGTERM)
	defer stop()
	finder := &Finder{Progress: std.err}
	defer finder.Close()
	binary, err := c.binary(ctx, finder, p.variant())
	if err != nil {
		return binaryFailure(ctx, err)
	}
	c.Out = cmp.Or(c.Out, defaultOut(p.Name))
	cfg := p.config(std, binary, c.Out, c.Seed)
	cfg.OtherBuild, cfg.Game, cfg.StakeMinor = c.Other, c.Game, c.Stake
	r, err := experiment.Run(ctx, cfg)
	switch {
	case errors.Is(err, context.Canceled):
		return &failure{experiment.Aborted.ExitCode(), errors.New("the run was interrupted; all of its processes have exited")}
	case err != nil:
		return err
	}
	return conclude(std, c.Out, r, c.JSON)
}

// binary returns the binary that --binary names, or the default one.
func (c *runCommand) binary(ctx context.Context, finder *Finder, v Variant) (Binary, error) {
	if c.Binary != "" {
		return v.At(ctx, c.Binary)
	}
	return finder.Find(ctx, v)
}

// conclude writes the report, prints the verdict and returns an error that carries the
// exit code.
func conclude(std *streams, dir string, r *experiment.Result, asJSON bool) error {
	if err := writeReport(dir, r); err != nil {
		return err
	}
	return outputResult(std, r, r.ExitCode, asJSON, func() { printResult(std.out, dir, r) })
}

// outputResult prints a result as JSON or as a table. It returns a failure if exitCode
// is not 0.
func outputResult(std *streams, result any, exitCode int, asJSON bool, table func()) error {
	if asJSON {
		b, err := json.Marshal(result)
		if err != nil {
			return fmt.Errorf("print the result: %w", err)
		}
		fmt.Fprintf(std.out, "%s\n", b)
	} else {
		table()
	}
	if exitCode != 0 {
		return &failure{exitCode, nil}
	}
	return nil
}

func writeReport(dir string, r *experiment.Result) error {
	file, err := os.Create(filepath.Join(dir, reportFile))
	if err != nil {
		return fmt.Errorf("write the report: %w", err)
	}
	return errors.Join(report.Write(file, r), file.Close())
}

func printResult(out io.Writer, dir string, r *experiment.Result) {
	w := tabwriter.NewWriter(out, 0, 4, 2, ' ', 0)
	fmt.Fprintln(w, "FAULT\tNODES\tAT\tLASTED\tRTO P50\tP99\tMAX")
	slowest := slowestFaults(r.Faults)
	for _, f := range slowest {
		fmt.Fprintf(w, "%s\t%s\t%.1f s\t%.1f s\t%.0f ms\t%.0f ms\t%.0f ms\n", f.Fault, strings.Join(f.Nodes, ","), f.AtSeconds, f.Seconds, f.RTO.P50MS, f.RTO.P99MS, f.RTO.MaxMS)
	}
	if left := len(r.Faults) - len(slowest); left > 0 {
		fmt.Fprintf(w, "and %d faults with shorter recovery times\n", left)
	}
	fmt.Fprintln(w)
	printGaps(w, &r.Gaps)
	fmt.Fprintln(w, "INVARIANT\tBROKEN\tEXAMINED\tWHAT MUST HOLD")
	for _, i := range r.Invariants {
		fmt.Fprintf(w, "%s\t%d\t%d\t%s\n", i.ID, i.Violations, i.Examined, i.Name)
	}
	_ = w.Flush()
	fmt.Fprintf(out, "\n%d acknowledged (%.1f %%), %d unknown, %d refused; lost %d operations; recovery p99 %.0f ms.\n",
		r.Acknowledged, r.AckedPercent, r.Unknown, r.Refused, r.RPO.Operations, r.RTO.P99MS)
	for _, f := range slowest {
		if c := f.Clients; c != nil {
			fmt.Fprintf(out, "Per player in the %.0f s after %s at %.1f s: %.2f QUIC and %.2f TCP handshakes, and %.2f attempts for %.2f calls.\n",
				c.Seconds, f.Fault, f.AtSeconds, c.QUICPerPlayer, c.TCPPerPlayer, c.AttemptsPerPlayer, c.CallsPerPlayer)
		}
	}
	if s := r.Seamless; s != nil {
		fmt.Fprintf(out, "%d seamless rounds, %d cancellations and %d refunds; the casino's books differ in %d rounds, and the outbox has %d items.\n",
			s.Rounds, s.Cancellations, s.Refunds, len(s.Differences), s.OutboxItems)
	}
	if r.Jackpots != nil {
		fmt.Fprintf(out, "The jackpots paid %s.\n", r.Jackpots)
	}
	if r.BusyPercent >= busyPercent {
		fmt.Fprintf(out, "Tasks waited for a CPU during %.0f %% of the run, so the recovery times reflect this machine's load as well as the cluster.\n", r.BusyPercent)
	}
	for _, reason := range slices.Concat(report.Caveats(r), r.Reasons) {
		fmt.Fprintln(out, reason)
	}
	fmt.Fprintf(out, "%s. The report is %s.\n", r.Verdict, filepath.Join(dir, reportFile))
}

// busyPercent is the CPU pressure (the share of time in which tasks waited for a CPU)
// at which a run's timings are reported as unreliable.
const busyPercent = 50

// maxListedFaults limits the faults listed in the terminal. The HTML report lists
// every fault.
const maxListedFaults = 20

// slowestFaults returns the faults with the longest recovery times, in chronological
// order.
func slowestFaults(all []experiment.Outage) []experiment.Outage {
	if len(all) <= maxListedFaults {
		return all
	}
	slowest := slices.Clone(all)
	slices.SortStableFunc(slowest, func(a, b experiment.Outage) int { return cmp.Compare(b.RTO.MaxMS, a.RTO.MaxMS) })
	slowest = slowest[:maxListedFaults]
	slices.SortStableFunc(slowest, func(a, b experiment.Outage) int { return cmp.Compare(a.AtSeconds, b.AtSeconds) })
	return slowest
}

func printGaps(w io.Writer, g *experiment.Gaps) {
	if g.Return.Count == 0 {
		return
	}
	fmt.Fprintln(w, "GAP OF A SHARD\tTIMES\tMEDIAN\tP99\tMAX\tSEEN BY")
	row := func(name string, s experiment.Spread, by string) {
		fmt.Fprintf(w, "%s\t%d\t%.0f ms\t%.0f ms\t%.0f ms\t%s\n", name, s.Count, s.P50MS, s.P99MS, s.MaxMS, by)
	}
	row("at the fault", g.Fault, "players: the longest wait")
	row("at the return", g.Return, fmt.Sprintf("players; %d returns delayed a player by at least 0.1 s more than usual", g.Noticed))
	row("without a fault", g.Usual, "players: the usual wait")
	row("without a leader", g.Leaderless, "nodes: none reported itself as leader")
	fmt.Fprintln(w)
}
