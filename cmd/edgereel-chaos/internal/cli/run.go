package cli

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math/rand/v2"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"text/tabwriter"

	"github.com/edgereel/edgereel/chaos/experiment"
	"github.com/edgereel/edgereel/chaos/report"
	"github.com/edgereel/edgereel/chaos/scenario"
)

const reportFile = "report.html"

type runCommand struct {
	Scenario string `arg:"" help:"A scenario file, or the name of a built-in scenario."`
	Out      string `required:"" placeholder:"DIR" help:"Directory for the results; it must be new or empty."`
	Binary   string `placeholder:"FILE" help:"The Edgereel binary to run. Defaults to the one next to this binary, or in PATH."`
	Other    string `placeholder:"FILE" help:"The binary that upgrade faults switch to. Defaults to --binary."`
	Seed     uint64 `help:"Seed for all random choices; 0 picks a random seed." default:"0"`
	Times    int    `placeholder:"N" help:"Total number of injections of the repeating faults. Overrides the scenario."`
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

Some scenarios need a build with fault injection; see the RUN column of the scenarios
command. Name that binary edgereel-faults, or pass it with --binary:

    go build -tags faults -o edgereel-faults ./cmd/edgereel

Examples:

    edgereel-chaos run kill-leader --out first-run
    edgereel-chaos run kill-busiest-leader --times 10 --out ten-kills
    edgereel-chaos run ./my-scenario.yaml --out night --seed 7 --json`
}

func (c *runCommand) Run(ctx context.Context, std *streams) error {
	cfg, err := c.prepare(ctx, std)
	if err != nil {
		return usage(err)
	}
	ctx, stop := signal.NotifyContext(ctx, os.Interrupt, syscall.SIGTERM)
	defer stop()
	r, err := experiment.Run(ctx, cfg)
	switch {
	case errors.Is(err, context.Canceled):
		return &failure{experiment.Aborted.ExitCode(), errors.New("the run was interrupted; all of its processes have exited")}
	case err != nil:
		return err
	}
	return conclude(std, c.Out, r, c.JSON)
}

// prepare validates the scenario and finds the binaries before any node is started.
func (c *runCommand) prepare(ctx context.Context, std *streams) (experiment.Config, error) {
	var none experiment.Config
	s, text, err := readScenario(c.Scenario)
	again := fmt.Sprintf("edgereel-chaos run %s", c.Scenario)
	if err == nil && c.Times != 0 {
		again += fmt.Sprintf(" --times %d", c.Times)
		s, text, err = scenario.Times(c.Scenario, text, c.Times)
	}
	if err != nil {
		return none, err
	}
	if err := experiment.Check(s); err != nil {
		return none, err
	}
	program := ordinary
	if experiment.NeedsFaults(s) {
		program = faultsBuild
	}
	if err := program.find(&c.Binary); err != nil {
		return none, err
	}
	if c.Other != "" {
		if err := program.find(&c.Other); err != nil {
			return none, err
		}
	}
	build := buildOf(ctx, c.Binary)
	if program == faultsBuild && !strings.Contains(build, faultsMark) {
		return none, fmt.Errorf("%s needs a build with fault injection, but %s is %q; %s", s.Name, c.Binary, build, faultsBuild.advice())
	}
	if c.Seed == 0 {
		c.Seed = 1 + uint64(rand.Uint32()) //nolint:gosec // not security-sensitive
	}
	return experiment.Config{
		Scenario: s, Text: text, Dir: c.Out, Executable: c.Binary, OtherBuild: c.Other, Seed: c.Seed, Build: build,
		Replay: fmt.Sprintf("%s --seed %d --out NEW", again, c.Seed), Game: c.Game, StakeMinor: c.Stake,
		Progress: func(text string) { fmt.Fprintln(std.err, text) },
	}, nil
}

// readScenario reads a scenario file, or the built-in scenario of that name.
func readScenario(name string) (*scenario.Scenario, []byte, error) {
	if !strings.ContainsAny(name, "./\\") {
		return scenario.Ready(name)
	}
	text, err := os.ReadFile(name)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil, fmt.Errorf("no scenario file %s; `edgereel-chaos scenarios` lists the built-in scenarios", name)
	}
	if err != nil {
		return nil, nil, fmt.Errorf("read scenario: %w", err)
	}
	s, err := scenario.Parse(name, text)
	return s, text, err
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
	fmt.Fprintln(w, "INVARIANT\tBROKEN\tWHAT MUST HOLD")
	for _, i := range r.Invariants {
		fmt.Fprintf(w, "%s\t%d\t%s\n", i.ID, i.Violations, i.Name)
	}
	_ = w.Flush()
	fmt.Fprintf(out, "\n%d acknowledged (%.1f %%), %d unknown, %d refused; lost %d operations; recovery p99 %.0f ms.\n",
		r.Acknowledged, r.AckedPercent, r.Unknown, r.Refused, r.RPO.Operations, r.RTO.P99MS)
	if r.BusyPercent >= busyPercent {
		fmt.Fprintf(out, "Tasks waited for a CPU during %.0f %% of the run, so the recovery times reflect this machine's load as well as the cluster.\n", r.BusyPercent)
	}
	for _, reason := range r.Reasons {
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
	row("at the fault", g.Fault, "players: the longest time between two responses to one player")
	row("at the return", g.Return, fmt.Sprintf("players; %d returns delayed a player by at least 0.1 s more than usual", g.Noticed))
	row("without a fault", g.Usual, "players: the usual time between two responses")
	row("without a leader", g.Leaderless, "nodes: none reported itself as leader")
	fmt.Fprintln(w)
}
