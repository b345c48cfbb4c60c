package cli

import (
	"context"
	"fmt"
	"slices"
	"strings"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/cmd/internal/admin"
	"github.com/edgereel/edgereel/node/config"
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
		if err := requireTokens(ctx, h, c.Reason); err != nil {
			return err
		}
		if c.JSON {
			return printJSON(std.out, approvalsReport{1, c.Mode})
		}
		_, err := fmt.Fprintln(std.out, tokensRequired)
		return err
	})
}

const tokensRequired = "Dual approval now needs the tokens of two different people."

func requireTokens(ctx context.Context, h *admin.Client, reason string) error {
	ctx, cancel := withDefaultTimeout(ctx, readTime)
	defer cancel()
	if _, err := admin.Ask(ctx, h, (*client.NodeCaller).RequireTokenApprovals, &edgereelv1.RequireTokenApprovalsRequest{Reason: reason}); err != nil {
		return partly(err)
	}
	return nil
}

func (c *clusterActivate) asks(approvals string) bool {
	return c.Approvals != nil && *c.Approvals == approvals
}

// checkApprovals refuses an activation until the cluster has chosen its approvals. It cannot choose
// by-token itself, because that stops the payouts of callers who are not prepared.
func (c *clusterActivate) checkApprovals(ctx context.Context, std *streams, h *admin.Client) error {
	type status = *edgereelv1.StatusResponse
	view := h.View()
	byToken := slices.ContainsFunc(view, func(s status) bool { return s.GetApprovals() == config.ApprovalsByToken })
	chosen := slices.ContainsFunc(view, func(s status) bool { return !s.GetApprovalsUnchosen() })
	mustChoose := !chosen && slices.ContainsFunc(view, status.GetHeld)
	switch {
	case byToken && c.asks(config.ApprovalsByName):
		return usage("approvals are by token, which cannot be undone; omit --approvals")
	case mustChoose && c.Approvals == nil:
		return usage("this cluster has never chosen its approvals, so one token can give both.\n%s\n"+
			"Give them personal tokens and pass --approvals by-token, or keep unverified names with --approvals by-name", affectedByTokens(ctx, h))
	case !byToken && c.asks(config.ApprovalsByToken):
		fmt.Fprintln(std.err, affectedByTokens(ctx, h))
	}
	return nil
}

// affectedByTokens describes the callers whose requests approvals by token would refuse.
func affectedByTokens(ctx context.Context, h *admin.Client) string {
	brands, err := h.Operator(h.Token).Brands(ctx)
	var paying []string
	for _, b := range brands {
		if b.GetSecondApprover() {
			paying = append(paying, b.GetOperator())
		}
	}
	if err != nil {
		paying = []string{"every brand with --second-approver"}
	}
	text := "With approvals by token, a typed name no longer counts. That affects:\n"
	if len(paying) > 0 {
		text += "  - the servers and staff of " + strings.Join(paying, ", ") + ": withdrawals, reversals and chargebacks need two personal tokens, and the brand's shared token cannot make them;\n"
	}
	return text + "  - staff who book corrections, erase players, resolve rounds or settle outbox items;\n" +
		"  - administrators who approve releases, adjust jackpots or set the retention term."
}
