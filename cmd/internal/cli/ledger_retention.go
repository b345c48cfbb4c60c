package cli

import (
	"context"
	"fmt"
	"io"
	"strings"
	"text/tabwriter"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/cmd/internal/admin"
	"github.com/edgereel/edgereel/internal/timetext"
)

// retentionGroup is `edgereel ledger retention`.
type retentionGroup struct {
	Show    retentionShow    `cmd:"" help:"Show the term, the holds and where history begins."`
	Set     retentionSet     `cmd:"" help:"Approve a retention term."`
	Hold    retentionHold    `cmd:"" help:"Place a legal hold."`
	Release retentionRelease `cmd:"" help:"Approve the release of a legal hold."`
}

type retentionShow struct{ reachFlags }

func (*retentionShow) Help() string {
	return `Shows the retention term, the legal holds, where each shard's history begins, and what
keeps older history from being deleted. It needs an administrator's token, or that of
an auditor of the whole cluster.

Exit codes: 0 shown, 1 cluster unreachable, 2 usage.

Example:
  edgereel ledger retention show --json`
}

// retentionReport is the --json output of ledger retention show.
type retentionReport struct {
	Schema       int                    `json:"schema"`
	TermDays     uint32                 `json:"term_days"`     // 0 if history is kept forever
	Proposal     *pendingApproval       `json:"proposal"`      // null unless proposed_days waits for a second approver
	ProposedDays uint32                 `json:"proposed_days"` // 0 proposes to keep history forever
	Holds        []holdReport           `json:"holds"`
	Shards       []shardRetentionReport `json:"shards"`
}

type pendingApproval struct {
	Person      string `json:"person"`
	ExpiresAtMS int64  `json:"expires_at_ms"`
}

func newPendingApproval(a *edgereelv1.RetentionApproval) *pendingApproval {
	if a == nil {
		return nil
	}
	return &pendingApproval{a.GetPerson(), a.GetExpiresAtMs()}
}

func (a *pendingApproval) String() string {
	return fmt.Sprintf("approved by %s, and waits for a second approver until %s", printable(a.Person), clockTime(a.ExpiresAtMS))
}

type holdReport struct {
	Name       string           `json:"name"`
	Operator   string           `json:"operator"` // a hold without an operator or a wallet covers the cluster
	Wallet     string           `json:"wallet"`
	FromMS     int64            `json:"from_ms"` // 0 if it holds all history
	Reason     string           `json:"reason"`
	Person     string           `json:"person"`
	PlacedAtMS int64            `json:"placed_at_ms"`
	Release    *pendingApproval `json:"release"` // null unless its release waits for a second approver
}

type shardRetentionReport struct {
	Shard      uint32   `json:"shard"`
	PrunedSeq  uint64   `json:"pruned_seq"`  // the last sequence that was pruned, or 0
	PrunedHash string   `json:"pruned_hash"` // the chain hash after it
	BeginsMS   int64    `json:"begins_ms"`   // the time of the next operation; 0 if nothing was pruned
	HeldBack   []string `json:"held_back"`   // why history past the term has not been deleted
	Deleting   []string `json:"deleting"`    // the voters that are still deleting pruned history
}

func newShardRetentionReports(shards []*edgereelv1.ShardRetention) []shardRetentionReport {
	reports := []shardRetentionReport{}
	for _, s := range shards {
		p := s.GetPruned()
		reports = append(reports, shardRetentionReport{s.GetShard(), p.GetToSeq(), p.GetHash(), p.GetBeginsMs(), notNil(s.GetHeldBack()), notNil(s.GetDeleting())})
	}
	return reports
}

// Run shows the retention.
func (c *retentionShow) Run(ctx context.Context, std *streams) error {
	return c.within(ctx, std, readTime, func(ctx context.Context, h *admin.Client) error {
		res, err := admin.Ask(ctx, h, (*client.NodeCaller).GetRetention, &edgereelv1.GetRetentionRequest{})
		if err != nil {
			return err
		}
		report := &retentionReport{1, res.GetTermDays(), newPendingApproval(res.GetProposal()), res.GetProposedDays(), []holdReport{}, newShardRetentionReports(res.GetShards())}
		for _, h := range res.GetHolds() {
			report.Holds = append(report.Holds, holdReport{
				h.GetName(), h.GetOperator(), h.GetWallet(), h.GetFromMs(), h.GetReason(), h.GetPerson(), h.GetPlacedAtMs(), newPendingApproval(h.GetRelease()),
			})
		}
		if c.JSON {
			return printJSON(std.out, report)
		}
		return report.print(std.out)
	})
}

func termText(days uint32) string {
	if days == 0 {
		return "forever"
	}
	return fmt.Sprintf("for %d days", days)
}

func (r *retentionReport) print(out io.Writer) error {
	table := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintf(table, "History is kept %s.\n", termText(r.TermDays))
	if r.Proposal != nil {
		fmt.Fprintf(table, "Keeping it %s was %s.\n", termText(r.ProposedDays), r.Proposal)
	}
	if len(r.Holds) > 0 {
		fmt.Fprintln(table, "\nHOLD\tSCOPE\tFROM\tPLACED\tBY\tREASON")
	}
	for _, h := range r.Holds {
		scope, from, reason := "cluster", "the start", printable(h.Reason)
		if h.Operator != "" {
			scope = "operator " + printable(h.Operator)
		} else if h.Wallet != "" {
			scope = "wallet " + h.Wallet
		}
		if h.FromMS != 0 {
			from = clockTime(h.FromMS)
		}
		if h.Release != nil {
			reason += fmt.Sprintf(" (its release was %s)", h.Release)
		}
		fmt.Fprintf(table, "%s\t%s\t%s\t%s\t%s\t%s\n", h.Name, scope, from, clockTime(h.PlacedAtMS), printable(h.Person), reason)
	}
	fmt.Fprintln(table, "\nSHARD\tFIRST SEQUENCE\tBEGINS\tSTILL DELETING\tHELD BACK BY")
	for _, s := range r.Shards {
		begins := "at the start"
		if s.PrunedSeq != 0 {
			begins = clockTime(s.BeginsMS)
		}
		fmt.Fprintf(table, "%d\t%d\t%s\t%s\t%s\n", s.Shard, s.PrunedSeq+1, begins, strings.Join(s.Deleting, ", "), strings.Join(s.HeldBack, "\n\t\t\t\t"))
	}
	return table.Flush()
}

type retentionSet struct {
	trustFlags
	Term string `arg:"" help:"How long history is kept, such as 1830d, or off to keep it forever."`
}

func (*retentionSet) Help() string {
	return `Approves a retention term of at least 124 days. It takes effect when a second approver runs
the same command within a day. From then on, the cluster permanently deletes older history
from its disks, its archive and its backup, except under a legal hold. Setting the term that
is in effect withdraws a proposal. --reason is required, and goes into the audit log.

Exit codes: 0 approved (the output says whether it is in effect), 1 rejected or timed out
(run it again), 2 usage.

Examples:
  edgereel ledger retention set 1830d --person ann --reason "five years, as licensed"
  edgereel ledger retention set 1830d --person ben --reason "five years, as licensed"`
}

// approvalOutcome is the --json output of ledger retention set and release.
type approvalOutcome struct {
	Schema   int              `json:"schema"`
	InEffect bool             `json:"in_effect"`
	Pending  *pendingApproval `json:"pending"` // null if the change is in effect
}

func (f *trustFlags) printApproval(std *streams, a *edgereelv1.RetentionApproval, proposal, done string) error {
	pending := newPendingApproval(a)
	if f.JSON {
		return printJSON(std.out, approvalOutcome{1, pending == nil, pending})
	}
	if pending != nil {
		done = fmt.Sprintf("%s was %s. They must run the same command.", proposal, pending)
	}
	_, err := fmt.Fprintln(std.out, done)
	return err
}

// Run sends the approval.
func (c *retentionSet) Run(ctx context.Context, std *streams) error {
	const day = 24 * time.Hour
	var days uint32
	if c.Term != "off" {
		term, err := timetext.Duration(c.Term)
		if err != nil || term <= 0 || term%day != 0 {
			return usage("the term must be whole days, such as 1830d, or off")
		}
		days = uint32(term / day)
	}
	if strings.TrimSpace(c.Reason) == "" {
		return usage("--reason is required: say which rule the term follows")
	}
	return c.with(ctx, std, func(ctx context.Context, h *admin.Client) error {
		res, err := admin.Ask(ctx, h, (*client.NodeCaller).SetRetention, &edgereelv1.SetRetentionRequest{TermDays: days, Person: c.Person, Reason: c.Reason})
		if err != nil {
			return err
		}
		return c.printApproval(std, res.GetPending(), "Keeping history "+termText(days), "History is kept "+termText(days)+".")
	})
}
