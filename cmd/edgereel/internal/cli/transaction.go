package cli

import (
	"context"
	"fmt"
	"io"
	"strings"
	"text/tabwriter"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// walletTransaction is `edgereel wallet transaction`.
type walletTransaction struct {
	reachFlags
	Wallet      string `arg:"" help:"Id of the wallet that it was for, or a player of the cluster file."`
	Transaction string `arg:"" help:"Your own id of the transaction."`
}

// Help is shown by --help.
func (*walletTransaction) Help() string {
	return `Tells what became of a deposit, a withdrawal or a reversal, and sends nothing again.
The state is one of applied, reversed, cancelled, expired and never_seen. One that was
never seen may still be on its way: to be sure that it never arrives, cancel its id with
"edgereel wallet reverse".

Exit codes: 0 the ledger knows it, 10 it was never seen, 1 the shard could not be asked.

Examples:
  edgereel wallet transaction 00f3a1… bank-771
  edgereel wallet transaction 00f3a1… bank-771 --json | jq -r .state`
}

// transactionReport is --json.
type transactionReport struct {
	Schema      int              `json:"schema"`
	ID          string           `json:"id"`
	State       string           `json:"state"`   // applied, reversed, cancelled (refused when it arrives), expired or never_seen
	Meaning     string           `json:"meaning"` // what that says, and what to do next
	Wallet      string           `json:"wallet"`  // the one that the id was used for
	Currency    string           `json:"currency"`
	Exponent    uint32           `json:"exponent"`
	Transaction *operationReport `json:"transaction"`
	Reversal    *operationReport `json:"reversal"` // what undid or cancelled it
}

// Run looks a transaction up.
func (w *walletTransaction) Run(ctx context.Context, std *streams) error {
	file, c, err := w.openAsOperator(ctx)
	if err != nil {
		return err
	}
	defer closeClient(c)
	found, err := c.Operator(file.OperatorToken).LookUpTransaction(ctx, &edgereelv1.LookUpTransactionRequest{Wallet: file.Wallet(w.Wallet), TransactionId: w.Transaction})
	if err != nil {
		return err
	}
	report := newTransactionReport(w.Transaction, found)
	if w.JSON {
		err = printJSON(std.out, report)
	} else {
		err = report.print(std.out)
	}
	if err == nil && found.GetState() == edgereelv1.TransactionState_TRANSACTION_STATE_NEVER_SEEN {
		return errVerdict
	}
	return err
}

func newTransactionReport(id string, found *edgereelv1.LookUpTransactionResponse) *transactionReport {
	return &transactionReport{
		Schema: 1, ID: id, State: strings.ToLower(strings.TrimPrefix(found.GetState().String(), "TRANSACTION_STATE_")), Meaning: found.GetMeaning(),
		Wallet: found.GetWallet(), Currency: found.GetCurrency(), Exponent: found.GetExponent(),
		Transaction: newOperationReport(found.GetTransaction()), Reversal: newOperationReport(found.GetReversal()),
	}
}

func (r *transactionReport) print(out io.Writer) error {
	table := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintf(table, "state\t%s\n\t%s\n", strings.ReplaceAll(r.State, "_", " "), r.Meaning)
	if r.Transaction != nil || r.Reversal != nil {
		fmt.Fprintf(table, "wallet\t%s\n", r.Wallet)
	}
	for _, o := range []*operationReport{r.Transaction, r.Reversal} {
		if o == nil {
			continue
		}
		fmt.Fprintf(table, "%s\t%s at %s (UTC)\n", o.Kind, amount(o.ChangeMinor, r.Exponent, r.Currency), clockTime(o.TimeMS))
		fmt.Fprintf(table, "\tof %s\n\tbalance after it %s\n\tsequence %d, hash %.16s…\n", o.of(), amount(o.BalanceMinor, r.Exponent, r.Currency), o.ShardSeq, o.ShardHash)
	}
	return table.Flush()
}
