package doctor

import (
	"context"
	"fmt"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/cmd/internal/admin"
)

func readGameStops(ctx context.Context, c *admin.Client) (*edgereelv1.ListGameStopsResponse, error) {
	ctx, cancel := context.WithTimeout(ctx, 2*responseTimeout)
	defer cancel()
	return c.Studio(c.Token).GameStops(ctx, "")
}

// gameStops reports halted and quarantined games. A halt is only a warning, because someone has
// decided on it.
func (c *cluster) gameStops() {
	for _, n := range c.nodes {
		unexplained := len(c.found) == 0 // otherwise the cause has been reported
		if silent := n.GameStops.GetSilentShards(); len(silent) > 0 && unexplained {
			c.warn("halted games", "they were not checked in "+admin.GroupNames(silent), "run `edgereel studio releases`")
		}
		if n.GameStopsErr != nil && unexplained {
			c.warn("halted games", fmt.Sprintf("they were not checked: %v", n.GameStopsErr), "run `edgereel studio releases`")
		}
		for _, stop := range n.GameStops.GetStops() {
			name := admin.StoppedName(stop)
			says := "it " + admin.DescribeStop(stop)
			resume := "edgereel studio resume " + stop.GetGame() + " --reason TEXT"
			if stop.GetKind() == "halted" {
				c.warn("game "+name, says, "once it may be played again, run `"+resume+"`")
				continue
			}
			c.fail("game "+name, says, "notify the studio, and roll the release back (`edgereel studio rollback --help`); "+
				"if the module is sound, run `"+resume+" --lift-quarantine`")
		}
	}
}
