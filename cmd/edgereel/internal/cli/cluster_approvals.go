package cli

import (
	"context"
	"fmt"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/cmd/edgereel/internal/admin"
)

// clusterApprovals is `edgereel cluster approvals`.
type clusterApprovals struct {
	reachFlags
	Mode   string `arg:"" help:"How approvers are identified: ${enum}." enum:"by-token"`
	Reason string `help:"Reason to record in the audit log." required:"" placeholder:"TEXT"`
}

// approvalsReport is the --json output of cluster approvals.
type approvalsReport struct {
	Schema    int    `json:"schema"`
	Approvals string `json:"approvals"` // always by-token
}

// Help is shown by --help.
func (*clusterApprovals) Help() string {
	return `From now on, resolving a round, approving a release, and a withdrawal or reversal that
needs a second approver take two different people's tokens. A name in a request no
longer counts. This applies to all operators and cannot be undone, so issue personal
tokens first. Requires the admin role.

Exit codes: 0 switched, 1 rejected or timed out (run it again), 2 usage.

Examples:
  edgereel cluster approvals by-token --reason "all staff have personal tokens"`
}

// Run switches the cluster.
func (c *clusterApprovals) Run(ctx context.Context, std *streams) error {
	return c.within(ctx, std, readTime, func(ctx context.Context, h *admin.Client) error {
		if _, err := admin.Ask(ctx, h, (*client.NodeCaller).RequireTokenApprovals, &edgereelv1.RequireTokenApprovalsRequest{Reason: c.Reason}); err != nil {
			return partly(err)
		}
		if c.JSON {
			return printJSON(std.out, approvalsReport{1, c.Mode})
		}
		_, err := fmt.Fprintln(std.out, "Dual approval now needs the tokens of two different people.")
		return err
	})
}
