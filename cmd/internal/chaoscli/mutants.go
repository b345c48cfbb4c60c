package chaoscli

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"runtime"
	"syscall"
	"text/tabwriter"
	"time"

	"github.com/edgereel/edgereel/chaos/experiment"
	"github.com/edgereel/edgereel/chaos/sim/campaign"
	"github.com/edgereel/edgereel/chaos/sim/mutants"
)

type mutantsCommand struct {
	Names    []string `arg:"" optional:"" name:"mutant" help:"Test only these mutants."`
	Source   string   `default:"." placeholder:"DIR" help:"A checkout of Edgereel, to build the mutants from."`
	List     bool     `help:"List the mutants without building them."`
	Parallel int      `placeholder:"N" help:"Number of concurrent simulations. Defaults to the number of CPUs."`
	JSON     bool     `name:"json" help:"Print one line of JSON instead of a table."`

	Piece string `hidden:"" help:"Run as a simulation subprocess with this mutant enabled."`
}

// Help implements kong.HelpProvider.
func (*mutantsCommand) Help() string {
	return `Tests the simulations themselves. It builds the product with deliberate bugs (mutants),
enables one at a time, and simulates until an invariant is violated or the mutant's
CPU time budget is spent. Each simulation is then repeated without the mutant as a
control. The exit code is 0 if all mutants were found, and 10 if one was missed or a
control failed. The command needs Go and a checkout of the source.

Examples:

    edgereel-chaos mutants
    edgereel-chaos mutants stale-read lost-tail --json`
}

func (c *mutantsCommand) Run(ctx context.Context, std *streams) error {
	if c.Piece != "" {
		return c.serve(std)
	}
	chosen, err := mutants.Named(c.Names)
	if err != nil {
		return usage(err)
	}
	if c.List {
		return listMutants(std, chosen)
	}
	ctx, stop := signal.NotifyContext(ctx, os.Interrupt, syscall.SIGTERM)
	defer stop()
	dir, err := os.MkdirTemp("", "edgereel-mutants-")
	if err != nil {
		return fmt.Errorf("create a directory for the mutants: %w", err)
	}
	defer func() { _ = os.RemoveAll(dir) }()
	fmt.Fprintln(std.err, "building the mutants")
	binary, err := mutants.Build(ctx, c.Source, dir)
	if err != nil {
		return err
	}
	if c.Parallel <= 0 {
		c.Parallel = runtime.NumCPU()
	}
	report, err := mutants.Hunt(ctx, mutants.Config{
		Mutants: chosen, Parallel: c.Parallel, Done: func(found *mutants.Catch) { printCatch(std, found) },
		Command: func(ctx context.Context, mutant string) *exec.Cmd {
			return exec.CommandContext(ctx, binary, "mutants", "--piece", mutant)
		},
	})
	if err != nil {
		return &failure{experiment.Aborted.ExitCode(), errors.New("the mutation test was interrupted")}
	}
	return c.conclude(std, report)
}

// serve runs in the subprocess that the mutants command starts. If --piece names a
// mutant (a deliberate bug), serve enables it. It then runs the simulations that the
// parent process sends on standard input.
func (c *mutantsCommand) serve(std *streams) error {
	if c.Piece != mutants.None {
		if err := mutants.Switch(c.Piece); err != nil {
			return usage(err)
		}
	}
	campaign.Serve(os.Stdin, std.out)
	return nil
}

func listMutants(std *streams, all []mutants.Mutant) error {
	w := tabwriter.NewWriter(std.out, 0, 4, 2, ' ', 0)
	fmt.Fprintln(w, "MUTANT\tWHAT IT DOES\tBUDGET")
	for _, m := range all {
		fmt.Fprintf(w, "%s\t%s\t%s\n", m.Name, m.Does, m.Budget)
	}
	return w.Flush()
}

// printCatch prints a progress line for one run. The run tests either a mutant (the
// product with a deliberate bug) or, as a control, the unmodified product.
func printCatch(std *streams, c *mutants.Catch) {
	said := "found"
	switch {
	case c.Mutant.Name == mutants.None && c.Found:
		said = "passes"
	case c.Mutant.Name == mutants.None:
		said = "FAILS: " + c.Example
	case !c.Found:
		said = "NOT FOUND " + c.Example
	}
	fmt.Fprintf(std.err, "%s, %s seed %d: %s; %s virtual, %.1f s of CPU time\n",
		c.Mutant.Name, c.Piece.Stack, c.Piece.Seed, said, c.Virtual.Round(time.Second), c.Processor.Seconds())
}

// huntReport is what --json prints.
type huntReport struct {
	Schema   int      `json:"schema"`
	OK       bool     `json:"ok"` // every mutant was found within its budget, and every control passed
	Mutants  []caught `json:"mutants"`
	Controls []caught `json:"controls"` // the same simulations without a mutant
}

// caught is the JSON form of one run's result. The run tests either a mutant (the
// product with a deliberate bug) or, as a control, the unmodified product.
type caught struct {
	Mutant         string  `json:"mutant,omitempty"`
	Does           string  `json:"does,omitempty"` // description of the bug
	Found          *bool   `json:"found,omitempty"`
	Passed         *bool   `json:"passed,omitempty"`    // set only for a control run
	Invariant      string  `json:"invariant,omitempty"` // the violated invariant
	Example        string  `json:"example,omitempty"`   // one of its violations
	Stack          string  `json:"stack"`
	Seed           uint64  `json:"seed"`
	VirtualSeconds float64 `json:"virtual_s"`
	CPUSeconds     float64 `json:"cpu_s"`
	BudgetSeconds  float64 `json:"budget_cpu_s,omitempty"`
}

func caughtOf(c *mutants.Catch) caught {
	j := caught{
		Example: c.Example, Stack: c.Piece.Stack, Seed: c.Piece.Seed, VirtualSeconds: c.Virtual.Round(time.Second).Seconds(),
		CPUSeconds: c.Processor.Round(10 * time.Millisecond).Seconds(),
	}
	if c.Mutant.Name == mutants.None {
		j.Passed = &c.Found
		return j
	}
	j.Mutant, j.Does, j.Found, j.Invariant, j.BudgetSeconds = c.Mutant.Name, c.Mutant.Does, &c.Found, string(c.By), c.Mutant.Budget.Seconds()
	return j
}

// conclude prints the report and returns an error that carries the exit code.
func (c *mutantsCommand) conclude(std *streams, r *mutants.Report) error {
	if c.JSON {
		out := huntReport{Schema: 1, OK: r.OK()}
		for _, found := range r.Catches {
			out.Mutants = append(out.Mutants, caughtOf(found))
		}
		for _, control := range r.Controls {
			out.Controls = append(out.Controls, caughtOf(control))
		}
		if err := json.NewEncoder(std.out).Encode(out); err != nil {
			return fmt.Errorf("print the report: %w", err)
		}
	} else if err := tabulate(std, r); err != nil {
		return err
	}
	if !r.OK() {
		return &failure{experiment.MoneyBroken.ExitCode(), errors.New("a mutant was not detected, or a control run without mutants failed; see above")}
	}
	return nil
}

func tabulate(std *streams, r *mutants.Report) error {
	w := tabwriter.NewWriter(std.out, 0, 4, 2, ' ', 0)
	fmt.Fprintln(w, "MUTANT\tWHAT IT DOES\tBROKEN INVARIANT\tSEED\tVIRTUAL\tCPU")
	for _, c := range append(r.Catches, r.Controls...) {
		broken := string(c.By)
		switch {
		case c.Mutant.Name == mutants.None && c.Found:
			broken = "-"
		case !c.Found:
			broken = "NOT FOUND"
			if c.Mutant.Name == mutants.None {
				broken = "FAILS"
			}
		}
		fmt.Fprintf(w, "%s\t%s\t%s\t%s %d\t%s\t%.1f s\n", c.Mutant.Name, c.Mutant.Does, broken, c.Piece.Stack, c.Piece.Seed,
			c.Virtual.Round(time.Second), c.Processor.Seconds())
	}
	return w.Flush()
}
