package cli

import (
	"context"
	"fmt"
	"io"
	"strings"
	"text/tabwriter"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/cmd/internal/admin"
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
	Tenant      string   `json:"tenant"` // brand, studio or cluster
}

func tokenReports(tokens []*edgereelv1.IssuedToken) []issuedTokenReport {
	reports := make([]issuedTokenReport, len(tokens))
	for i, t := range tokens {
		reports[i] = issuedTokenReport{t.GetNumber(), t.GetHolder(), t.GetRoles(), t.GetExpiresAtMs(), t.GetIssuedBy(), t.GetRevoked(), t.GetTenant()}
	}
	return reports
}

func (*clusterTokens) Help() string {
	return `Lists the unexpired tokens that the cluster has issued, and the one from cluster init.
Tokens that were signed offline with --config are not listed. Requires the role auditor,
admin or staff-tokens.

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
			report.Tokens = append(report.Tokens, tokenReports(page.GetTokens())...)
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
	return printTokens(std.out, report.Tokens)
}

func printTokens(out io.Writer, tokens []issuedTokenReport) error {
	table := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "NUMBER\tHOLDER\tROLES\tTENANT\tISSUED BY\tSTATE")
	for _, t := range tokens {
		state := "valid until " + timeOf(t.ExpiresAtMS)
		if t.Revoked {
			state = "revoked"
		}
		fmt.Fprintf(table, "%d\t%s\t%s\t%s\t%s\t%s\n", t.Number, printable(t.Holder), strings.Join(t.Roles, ","), t.Tenant, printable(t.IssuedBy), state)
	}
	return table.Flush()
}
