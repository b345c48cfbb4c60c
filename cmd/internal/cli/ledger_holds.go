package cli

import (
	"context"
	"fmt"
	"strings"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/cmd/internal/admin"
)

// retentionHold is `edgereel ledger retention hold`.
type retentionHold struct {
	trustFlags
	Name     string  `arg:"" help:"Name of the hold, such as a case number."`
	Operator *string `help:"Hold this brand's history." placeholder:"ID" xor:"scope"`
	Wallet   *string `help:"Hold this wallet's history." placeholder:"WALLET" xor:"scope"`
	From     string  `help:"Hold only the history from this date or time on." placeholder:"TIME"`
}

func (*retentionHold) Help() string {
	return `Keeps history beyond the retention term, until two approvers release the hold. Without
--operator or --wallet, it covers the cluster. A hold on a wallet keeps the wallet's whole
shard, and a hold on a brand keeps every shard, because brands share them. No player that
a hold covers can be erased. --reason is required, and goes into the audit log.

The output lists the shards in which some of the held time has been pruned already.

Exit codes: 0 placed, 10 placed but some history since --from is gone, 1 rejected or timed
out (run it again), 2 usage.

Examples:
  edgereel ledger retention hold case-17 --wallet "$WALLET" --reason "court order"
  edgereel ledger retention hold audit-2026 --operator acme --from 2026-01-01 --reason "tax audit"`
}

// placedHoldReport is the --json output of ledger retention hold.
type placedHoldReport struct {
	Schema  int                    `json:"schema"`
	Name    string                 `json:"name"`
	TooLate []shardRetentionReport `json:"too_late"` // the shards in which some of the held time was pruned already
}

// Run places the hold.
func (c *retentionHold) Run(ctx context.Context, std *streams) (err error) {
	if strings.TrimSpace(c.Reason) == "" {
		return usage("--reason is required: say why the history must be kept")
	}
	req := &edgereelv1.PlaceHoldRequest{Name: c.Name, Reason: c.Reason}
	scope := "the whole cluster"
	if c.Operator != nil {
		req.Operator, scope = *c.Operator, "operator "+*c.Operator
	} else if c.Wallet != nil {
		req.Wallet, scope = *c.Wallet, "wallet "+*c.Wallet
	}
	if (c.Operator != nil || c.Wallet != nil) && req.GetOperator()+req.GetWallet() == "" {
		return usage("--operator or --wallet is empty: give an id, or omit the flag to hold the whole cluster")
	}
	if c.From != "" {
		if req.FromMs, err = parseTimeMS("--from", c.From, time.Now()); err != nil {
			return err
		}
	}
	return c.with(ctx, std, func(ctx context.Context, h *admin.Client) error {
		req.Person = c.Person
		res, err := admin.Ask(ctx, h, (*client.NodeCaller).PlaceHold, req)
		if err != nil {
			return err
		}
		report := placedHoldReport{1, c.Name, newShardRetentionReports(res.GetTooLate())}
		if c.JSON {
			err = printJSON(std.out, report)
		} else {
			_, err = fmt.Fprintf(std.out, "The hold %s is in effect for %s.\n", c.Name, scope)
			for _, s := range report.TooLate {
				fmt.Fprintf(std.out, "Shard %d had already pruned its history before %s.\n", s.Shard, clockTime(s.BeginsMS))
			}
		}
		if err == nil && c.From != "" && len(report.TooLate) > 0 {
			return errVerdict
		}
		return err
	})
}

// retentionRelease is `edgereel ledger retention release`.
type retentionRelease struct {
	trustFlags
	Name string `arg:"" help:"Name of the hold."`
}

func (*retentionRelease) Help() string {
	return `Approves the release of a legal hold. The hold ends when a second approver runs the same
command within a day. History that only this hold has kept is then deleted permanently.
--reason is required, and goes into the audit log.

Exit codes: 0 approved (the output says whether the hold has ended), 1 rejected or timed
out, 2 usage.

Example:
  edgereel ledger retention release case-17 --person ann --reason "case closed"`
}

// Run sends the approval.
func (c *retentionRelease) Run(ctx context.Context, std *streams) error {
	if strings.TrimSpace(c.Reason) == "" {
		return usage("--reason is required: say why the history is no longer needed")
	}
	return c.with(ctx, std, func(ctx context.Context, h *admin.Client) error {
		res, err := admin.Ask(ctx, h, (*client.NodeCaller).ReleaseHold, &edgereelv1.ReleaseHoldRequest{Name: c.Name, Person: c.Person, Reason: c.Reason})
		if err != nil {
			return err
		}
		return c.printApproval(std, res.GetPending(), "Releasing the hold "+c.Name, "The hold "+c.Name+" is released.")
	})
}
