package cli

import (
	"context"
	"fmt"
	"strings"
	"text/tabwriter"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/cmd/edgereel/internal/admin"
)

// clusterTokens is `edgereel cluster tokens`.
type clusterTokens struct {
	reachFlags
	Holder string `arg:"" optional:"" help:"List only this holder, or this operator or studio and its staff."`
}

// tokensReport is the --json output of cluster tokens.
type tokensReport struct {
	Schema int                 `json:"schema"`
	Tokens []issuedTokenReport `json:"tokens"` // the oldest first
}

type issuedTokenReport struct {
	Number      uint64   `json:"number"` // the token's serial number
	Holder      string   `json:"holder"` // the name for cluster revoke holder
	Roles       []string `json:"roles"`
	ExpiresAtMS int64    `json:"expires_at_ms"`
	IssuedBy    string   `json:"issued_by"`
	Revoked     bool     `json:"revoked"`
}

// Help is shown by --help.
func (*clusterTokens) Help() string {
	return `Lists the unexpired tokens that the cluster has issued. Tokens that were signed offline,
by cluster init or with --config, are not listed. Requires the auditor or admin role.

Exit codes: 0 listed, 1 rejected or cluster unreachable, 2 usage.

Examples:
  edgereel cluster tokens
  edgereel cluster tokens acme --json`
}

// Run lists the tokens.
func (c *clusterTokens) Run(ctx context.Context, std *streams) error {
	report := tokensReport{1, []issuedTokenReport{}}
	err := c.within(ctx, std, readTime, func(ctx context.Context, h *admin.Client) error {
		for req := (&edgereelv1.ListTokensRequest{Holder: c.Holder}); ; {
			page, err := admin.Ask(ctx, h, (*client.NodeCaller).ListTokens, req)
			for _, t := range page.GetTokens() {
				report.Tokens = append(report.Tokens, issuedTokenReport{t.GetNumber(), t.GetHolder(), t.GetRoles(), t.GetExpiresAtMs(), t.GetIssuedBy(), t.GetRevoked()})
			}
			if req.AfterNumber = page.GetNextAfterNumber(); err != nil || req.GetAfterNumber() == 0 {
				return err
			}
		}
	})
	if err != nil {
		return err
	}
	if c.JSON {
		return printJSON(std.out, report)
	}
	table := tabwriter.NewWriter(std.out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "NUMBER\tHOLDER\tROLES\tISSUED BY\tSTATE")
	for _, t := range report.Tokens {
		state := "valid until " + timeOf(t.ExpiresAtMS)
		if t.Revoked {
			state = "revoked"
		}
		fmt.Fprintf(table, "%d\t%s\t%s\t%s\t%s\n", t.Number, printable(t.Holder), strings.Join(t.Roles, ","), printable(t.IssuedBy), state)
	}
	return table.Flush()
}
