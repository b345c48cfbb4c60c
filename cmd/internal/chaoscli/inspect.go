package chaoscli

import (
	"context"
	"errors"
	"fmt"
	"runtime/debug"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/edgereel/edgereel/chaos/experiment"
	"github.com/edgereel/edgereel/chaos/experiment/suite"
	"github.com/edgereel/edgereel/chaos/faults/faultcatalog"
	"github.com/edgereel/edgereel/chaos/scenario"
)

type verifyCommand struct {
	Dir  string `arg:"" help:"The results directory of a run or a suite."`
	JSON bool   `name:"json" help:"Print result.json instead of a table."`
}

// Help implements kong.HelpProvider.
func (*verifyCommand) Help() string {
	return `Recomputes the verdict from the saved history, timeline and ledger copies, without
contacting any node. It rewrites result.json, junit.xml and report.html.

If the directory holds a suite, each of its runs is verified.

Example:

    edgereel-chaos verify first-run`
}

func (c *verifyCommand) Run(ctx context.Context, std *streams) error {
	// Almost all of the data stays in use until verification ends, so frequent garbage
	// collection would free little.
	debug.SetGCPercent(400)
	if suite.Is(c.Dir) {
		r, err := suite.Verify(ctx, c.Dir)
		if err != nil {
			return err
		}
		return concludeSuite(std, c.Dir, r, c.JSON)
	}
	r, err := experiment.Verify(ctx, c.Dir)
	if err != nil {
		return err
	}
	return conclude(std, c.Dir, r, c.JSON)
}

type scenariosCommand struct {
	Name string `arg:"" optional:"" help:"Print the file of this scenario."`
}

func (c *scenariosCommand) Run(std *streams) error {
	if c.Name != "" {
		_, text, err := scenario.Ready(c.Name)
		if err != nil {
			return usage(err)
		}
		_, err = std.out.Write(text)
		return err
	}
	w := tabwriter.NewWriter(std.out, 0, 4, 2, ' ', 0)
	fmt.Fprintln(w, "SCENARIO\tRUN\tWHAT A PASS SHOWS")
	for _, name := range scenario.ReadyNames() {
		s, _, err := scenario.Ready(name)
		if err != nil {
			return err
		}
		can := "yes"
		switch {
		case experiment.Check(s) != nil:
			can = "not here"
		case experiment.NeedsFaults(s):
			can = "-tags faults"
		}
		first, _, _ := strings.Cut(s.Proves, ". ")
		fmt.Fprintf(w, "%s\t%s\t%s.\n", name, can, first)
	}
	return w.Flush()
}

type checkCommand struct {
	Files []string `arg:"" help:"Scenario files."`
}

func (c *checkCommand) Run(std *streams) error {
	var wrong []error
	for _, path := range c.Files {
		s, _, err := readScenario(path)
		if err != nil {
			wrong = append(wrong, err)
			continue
		}
		fmt.Fprintf(std.out, "%s: %d faults in %s\n", path, len(s.Plan()), s.Length)
	}
	if len(wrong) > 0 {
		return usage(errors.Join(wrong...))
	}
	return nil
}

type faultsCommand struct{}

// Help implements kong.HelpProvider.
func (*faultsCommand) Help() string {
	return `RUNNERS shows where each fault is available:

    run, live      in a scenario, for the command of that name
    whole, shards  in a plan for "sim --faults", with that stack

WITH (parameters) and NEEDS (build tags) apply only to scenarios. Plans also accept
the OLD NAME, which is the name that simulations print.`
}

func (*faultsCommand) Run(std *streams) error {
	w := tabwriter.NewWriter(std.out, 0, 4, 2, ' ', 0)
	fmt.Fprintln(w, "FAULT\tWITH\tRUNNERS\tNEEDS\tOLD NAME\tWHAT IT DOES")
	inScenarios := scenario.Faults()
	for _, entry := range faultcatalog.All() {
		var params, needs string
		if f := inScenarios[entry.Name]; f != nil {
			params, needs = formatParams(f.Params), joinWords(f.Needs)
		}
		fmt.Fprintf(w, "%s\t%s\t%s\t%s\t%s\t%s\n", entry.Name, params, joinWords(entry.Runners), needs, entry.OldName, entry.Description)
	}
	return w.Flush()
}

func formatParams(params map[string]scenario.Param) string {
	var words []string
	for name, param := range params {
		if param.Default != "" {
			name += "=" + param.Default
		}
		words = append(words, name)
	}
	slices.Sort(words)
	return joinWords(words)
}

func joinWords[S ~string](values []S) string {
	words := make([]string, len(values))
	for i, v := range values {
		words[i] = string(v)
	}
	return strings.Join(words, " ")
}
