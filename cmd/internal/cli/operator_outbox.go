package cli

import (
	"context"
	"fmt"
	"io"
	"iter"
	"strings"
	"text/tabwriter"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
)

// maxOutboxPage is the most items that ListOutbox returns at once.
const maxOutboxPage = 1000

// operatorOutbox is `edgereel operator outbox`.
type operatorOutbox struct {
	reachFlags
	Operator string `arg:"" optional:"" help:"Operator id (default: all that your token may see)."`
	Status   string `help:"List only the items with this status: pending, unmatched, refused, in_doubt or held." enum:",pending,unmatched,refused,in_doubt,held" default:"" placeholder:"STATUS"`
	Limit    uint32 `help:"Maximum number of items to list, up to 1000 (default ${default})." default:"100" placeholder:"N"`
	Cursor   string `help:"Continue after the page that printed this cursor." placeholder:"CURSOR"`
}

// outboxReport is the --json output of operator outbox.
type outboxReport struct {
	Schema     int                 `json:"schema"`
	Items      []outboxItemReport  `json:"items"`       // the oldest first
	Totals     []outboxTotalReport `json:"totals"`      // of all items, whatever the page and --status
	NextCursor string              `json:"next_cursor"` // the value for --cursor; empty on the last page
}

type outboxItemReport struct {
	Transaction string `json:"transaction"` // the id that the casino sees
	CasinoRound string `json:"casino_round"`
	Kind        string `json:"kind"`   // bet, win or cancel
	Status      string `json:"status"` // pending, unmatched, refused, in_doubt or held
	Operator    string `json:"operator"`
	Wallet      string `json:"wallet"`
	Game        string `json:"game"`
	Round       string `json:"round"` // the round that a win ends
	Currency    string `json:"currency"`
	Exponent    uint32 `json:"exponent"`
	AmountMinor int64  `json:"amount_minor"`
	CreatedAtMS int64  `json:"created_at_ms"`
	Refusal     string `json:"refusal"`    // the casino's error code, if it has refused the item
	Approver    string `json:"approver"`   // the first approver of a settlement; empty if there is none
	Settlement  string `json:"settlement"` // remove or cancel, if there is an approver
	LastError   string `json:"last_error"` // why the last attempt failed, with the casino's message; empty until the current leader has made one

	ApprovalReason string `json:"approval_reason"` // the first approver's reason
	ApprovedAtMS   int64  `json:"approved_at_ms"`  // the time of that approval; 0 if there is none or it cannot be read
}

type outboxTotalReport struct {
	Operator          string `json:"operator"`
	Currency          string `json:"currency"`
	Exponent          uint32 `json:"exponent"`
	Kind              string `json:"kind"`
	Status            string `json:"status"`
	Items             int64  `json:"items"`
	AmountMinor       int64  `json:"amount_minor"`
	OldestCreatedAtMS int64  `json:"oldest_created_at_ms"`
}

func (*operatorOutbox) Help() string {
	return `Lists the bets, wins and cancellations that seamless operators' wallets have not
acknowledged, oldest first, and then the totals of all of them. The statuses are:

  pending    It is being sent, and is retried until the casino acknowledges it.
  unmatched  A cancellation found no bet, and is repeated in case the bet is late.
  refused    The casino has refused it. Fix the cause there, or use operator settle.
  in_doubt   A bet from before a restore. Use operator reconcile, then operator settle.
  held       It is not sent until operator set --resume-outbox.

Exit codes: 0 listed, 1 rejected or a shard is unreachable, 2 usage.

Examples:
  edgereel operator outbox
  edgereel operator outbox acme-se --status refused --json`
}

// Run lists one page of the outbox.
func (o *operatorOutbox) Run(ctx context.Context, std *streams) error {
	if o.Limit == 0 || o.Limit > maxOutboxPage {
		return usage("--limit must be 1 to %d", maxOutboxPage)
	}
	file, c, err := o.openAsOperator(ctx)
	if err != nil {
		return err
	}
	defer closeClient(c)
	as := c.Operator(file.OperatorToken)
	page, err := as.ListOutbox(ctx, &edgereelv1.ListOutboxRequest{Operator: o.Operator, Status: o.Status, Limit: o.Limit, Cursor: o.Cursor})
	if err != nil {
		return err
	}
	if o.Operator != "" && len(page.GetTotals()) == 0 { // a mistyped id must not look like an empty outbox
		if _, err := seamlessBrand(ctx, as, o.Operator); err != nil {
			return err
		}
	}
	report := newOutboxReport(page)
	if o.JSON {
		return printJSON(std.out, report)
	}
	return report.print(std.out)
}

// seamlessBrand returns an operator, or an error unless it is seamless.
func seamlessBrand(ctx context.Context, as *client.Operator, operator string) (*edgereelv1.Brand, error) {
	brand, err := as.Brand(ctx, operator)
	if err == nil && !brand.GetSeamless() {
		err = fmt.Errorf("operator %s is not seamless, so Edgereel never calls its wallet: name another operator", brand.GetOperator())
	}
	return brand, err
}

// outboxItems yields all the items of an operator, or of every operator that the token may see.
func outboxItems(ctx context.Context, as *client.Operator, operator string) iter.Seq2[*edgereelv1.OutboxItem, error] {
	return func(yield func(*edgereelv1.OutboxItem, error) bool) {
		for req := (&edgereelv1.ListOutboxRequest{Operator: operator, Limit: maxOutboxPage}); ; {
			page, err := as.ListOutbox(ctx, req)
			if err != nil {
				yield(nil, fmt.Errorf("list the outbox: %w", err))
				return
			}
			for _, item := range page.GetItems() {
				if !yield(item, nil) {
					return
				}
			}
			if req.Cursor = page.GetNextCursor(); req.GetCursor() == "" {
				return
			}
		}
	}
}

func newOutboxItemReports(items []*edgereelv1.OutboxItem) []outboxItemReport {
	reports := []outboxItemReport{}
	for _, i := range items {
		reports = append(reports, outboxItemReport{
			Transaction: i.GetTransactionId(), CasinoRound: i.GetCasinoRound(), Kind: i.GetKind(), Status: i.GetStatus(),
			Operator: i.GetOperator(), Wallet: i.GetWallet(), Game: i.GetGame(), Round: i.GetRound(),
			Currency: i.GetCurrency(), Exponent: i.GetExponent(), AmountMinor: i.GetAmountMinor(),
			CreatedAtMS: i.GetCreatedAtMs(), Refusal: i.GetRefusal(), LastError: i.GetLastError(),
			Approver: i.GetApprover(), Settlement: i.GetSettlement(),
			ApprovalReason: i.GetApprovalReason(), ApprovedAtMS: i.GetApprovedAtMs(),
		})
	}
	return reports
}

func (i *outboxItemReport) describeStatus() string {
	status := i.Status
	if i.Refusal != "" {
		status += " with " + printable(i.Refusal)
	}
	if i.LastError != "" {
		status += " (" + printable(strings.ReplaceAll(i.LastError, `"`, "'")) + ")"
	}
	if i.Approver != "" {
		status += fmt.Sprintf(", no longer sent: %s requested by %q", i.Settlement, i.Approver)
	}
	return status + describeApproval(i.ApprovedAtMS, i.ApprovalReason)
}

// describeApproval says when and why a settlement was approved, or returns "" if that is not known.
func describeApproval(timeMS int64, reason string) string {
	if timeMS == 0 {
		return ""
	}
	return fmt.Sprintf(" at %s (UTC) with the reason %q", clockTime(timeMS), reason)
}

func newOutboxReport(page *edgereelv1.ListOutboxResponse) *outboxReport {
	report := &outboxReport{Schema: 1, Items: newOutboxItemReports(page.GetItems()), Totals: []outboxTotalReport{}, NextCursor: page.GetNextCursor()}
	for _, t := range page.GetTotals() {
		report.Totals = append(report.Totals, outboxTotalReport{
			Operator: t.GetOperator(), Currency: t.GetCurrency(), Exponent: t.GetExponent(), Kind: t.GetKind(), Status: t.GetStatus(),
			Items: t.GetItems(), AmountMinor: t.GetAmountMinor(), OldestCreatedAtMS: t.GetOldestCreatedAtMs(),
		})
	}
	return report
}

func (r *outboxReport) print(out io.Writer) error {
	if len(r.Totals) == 0 {
		_, err := fmt.Fprintln(out, "The outbox is empty.")
		return err
	}
	table := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	if len(r.Items) == 0 {
		fmt.Fprintln(table, "No items match.")
	} else {
		fmt.Fprintln(table, "CREATED (UTC)\tOPERATOR\tTRANSACTION\tWALLET\tAMOUNT\tSTATUS")
	}
	for _, i := range r.Items {
		fmt.Fprintf(table, "%s\t%s\t%s\t%s\t%s\t%s\n", clockTime(i.CreatedAtMS), i.Operator, i.Transaction, i.Wallet, amount(i.AmountMinor, i.Exponent, i.Currency), i.describeStatus())
	}
	if r.NextCursor != "" {
		fmt.Fprintf(table, "For the next page, add --cursor %s\n", r.NextCursor)
	}
	fmt.Fprintln(table, "\nOPERATOR\tKIND\tSTATUS\tITEMS\tTOTAL\tOLDEST (UTC)")
	for _, t := range r.Totals {
		fmt.Fprintf(table, "%s\t%s\t%s\t%d\t%s\t%s\n", t.Operator, t.Kind, t.Status, t.Items, amount(t.AmountMinor, t.Exponent, t.Currency), clockTime(t.OldestCreatedAtMS))
	}
	return table.Flush()
}
