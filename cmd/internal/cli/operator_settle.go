package cli

import (
	"context"
	"fmt"
	"io"
	"strings"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
)

// operatorSettle is `edgereel operator settle`.
type operatorSettle struct {
	reachFlags
	Transaction string `arg:"" help:"The item's transaction id, as operator outbox prints it."`
	As          string `help:"How to end the item. remove drops it and sends nothing. cancel refunds a bet that is in doubt." enum:"remove,cancel" required:"" placeholder:"remove|cancel"`
	Wallet      string `help:"Id of the item's wallet, or of its player (default: search the outbox for it)." placeholder:"ID"`
	Person      string `help:"Name of the approver. Required unless your token is personal." placeholder:"NAME"`
	Reason      string `help:"Reason to record in the ledger." required:"" placeholder:"TEXT"`
}

// settleReport is the --json output of operator settle.
type settleReport struct {
	Schema      int    `json:"schema"`
	Transaction string `json:"transaction"`
	Wallet      string `json:"wallet"`
	As          string `json:"as"`
	Person      string `json:"person"`
	Settled     bool   `json:"settled"` // false while the item waits for a second approver
	Shard       uint32 `json:"shard"`
	ShardSeq    uint64 `json:"shard_seq"` // the approval's position in the ledger
	Repeat      bool   `json:"repeat"`    // true if this approver's earlier approval stays, with its reason and time
}

func (*operatorSettle) Help() string {
	return `Ends an item that the casino has refused, that has been pending for an hour, or that is
from before a restore. Two of the operator's approvers must request the same settlement.
After the first request, the item is no longer sent. If its approver repeats that request,
nothing changes.

Removing a win or a cancellation pays nothing, so the casino must correct the player's
balance itself. Give the first approval before it does, or a retry could pay the player
twice, and the second afterwards. For a bet that is in doubt, operator reconcile says which
settlement is right.

Exit codes: 0 the approval is committed (the output shows whether the item is settled), 1
rejected or cluster unreachable, 2 usage.

Examples:
  edgereel operator outbox --status refused
  edgereel operator settle 5f0c2b8a8b7d663d33639ba1b41011ae-win --as remove --person ann --reason "paid by hand"
  edgereel operator settle 5f0c2b8a8b7d663d33639ba1b41011ae-win --as remove --person ben --reason "paid by hand"`
}

// Run records one approval.
func (o *operatorSettle) Run(ctx context.Context, std *streams) error {
	report := &settleReport{Schema: 1, Transaction: strings.ToLower(strings.TrimSpace(o.Transaction)), As: o.As, Person: o.orSubject(o.Person)}
	if strings.TrimSpace(report.Person) == "" || strings.TrimSpace(o.Reason) == "" {
		return usage("--person and --reason must not be empty")
	}
	file, c, err := o.openAsOperator(ctx)
	if err != nil {
		return err
	}
	defer closeClient(c)
	as := c.Operator(file.OperatorToken)
	name := o.Wallet
	if name == "" {
		if name, err = walletOfItem(ctx, as, report.Transaction); err != nil {
			return err
		}
	}
	var res *edgereelv1.SettleOutboxItemResponse
	err = nameWallet(file, c, name, "").call(ctx, func(named namedWallet) (err error) {
		report.Wallet = named.id
		res, err = as.SettleOutboxItem(ctx, &edgereelv1.SettleOutboxItemRequest{
			Wallet: named.id, TransactionId: report.Transaction, Settlement: o.As,
			Approver: report.Person, Reason: o.Reason,
		})
		return err
	})
	if err != nil {
		return err
	}
	report.Settled, report.Shard, report.ShardSeq = res.GetSettled(), res.GetPosition().GetShard(), res.GetPosition().GetShardSeq()
	report.Repeat = res.GetRepeat()
	if o.JSON {
		return printJSON(std.out, report)
	}
	return report.print(std.out, res.GetItem())
}

// print takes the item that the response to a repeat has.
func (r *settleReport) print(out io.Writer, item *edgereelv1.OutboxItem) error {
	state := "waits for a second approver to request the same settlement"
	if r.Settled {
		state = "is settled"
	}
	asked := "asked for " + r.As
	if r.Repeat {
		asked = "had already " + asked + describeApproval(item.GetApprovedAtMs(), item.GetApprovalReason())
	}
	_, err := fmt.Fprintf(out, "%s %s: %s %s (shard %d, sequence %d)\n",
		printable(r.Person), asked, r.Transaction, state, r.Shard, r.ShardSeq)
	return err
}

func walletOfItem(ctx context.Context, as *client.Operator, transaction string) (string, error) {
	for item, err := range outboxItems(ctx, as, "") {
		if err != nil || item.GetTransactionId() == transaction {
			return item.GetWallet(), err
		}
	}
	return "", fmt.Errorf("the outbox has no item %q: it may have been delivered or settled already; `edgereel operator outbox` lists the ids", transaction)
}
