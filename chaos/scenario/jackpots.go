package scenario

import (
	"slices"
	"strings"

	"github.com/edgereel/edgereel/chaos/faults/wintrap"
)

// jackpots checks the faults that wait for a step of a win.
func (c *checker) jackpots() {
	for _, step := range c.Method {
		switch {
		case step.AtWin == "":
		case !slices.Contains(wintrap.Steps(), step.AtWin):
			c.bad(step.line, "at_win %q is not a step of a win; valid steps: %s", step.AtWin, strings.Join(wintrap.Steps(), ", "))
		case !c.Load.Jackpots || !c.BlastRadius.AwaitReturn:
			c.bad(step.line, "at_win needs load.jackpots and blast_radius.await_return")
		}
	}
}
