package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"text/tabwriter"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// walletTransaction is `edgereel wallet transaction`.
type walletTransaction struct {
	reachFlags
	Wallet      string `arg:"" help:"Id of the wallet, or of its player."`
	Transaction string `arg:"" help:"Your id for the transaction, or one that a seamless casino was sent."`
}

func (*walletTransaction) Help() string {
	return `Looks up a payment or reversal without resending it. The state is
applied, reversed, cancelled, expired or never_seen. A transaction that was never
seen may still be in flight. To make sure that it is never applied, cancel its id
with "edgereel wallet reverse".

For a seamless wallet, it finds the round of a bet, a win or a casino's round id. The
state can then also be pending, or unknown if the search cannot be complete.

Exit codes: 0 found, 10 never seen, 1 unknown or shard unreachable.

Examples:
  edgereel wallet transaction 00f3a1… bank-771
  edgereel wallet transaction 00f3a1… bank-771 --json | jq -r .state`
}

// transactionReport is the --json output of wallet transaction.
type transactionReport struct {
	Schema      int              `json:"schema"`
	ID          string           `json:"id"`
	State       string           `json:"state"`   // applied, reversed, cancelled (rejected if it arrives), expired or never_seen; for a seamless wallet also pending or unknown
	Meaning     string           `json:"meaning"` // an explanation of the state, and what to do next
	Wallet      string           `json:"wallet"`  // the wallet for which the id was used
	Currency    string           `json:"currency"`
	Exponent    uint32           `json:"exponent"`
	Transaction *operationReport `json:"transaction"`
	Reversal    *operationReport `json:"reversal"` // the operation that reversed or cancelled the transaction
}

// Run looks a transaction up.
func (w *walletTransaction) Run(ctx context.Context, std *streams) error {
	file, c, err := w.openAsOperator(ctx)
	if err != nil {
		return err
	}
	defer closeClient(c)
	var found *edgereelv1.LookUpTransactionResponse
	err = nameWallet(file, c, w.Wallet, "").call(ctx, func(named namedWallet) (err error) {
		req := &edgereelv1.LookUpTransactionRequest{Wallet: named.id, TransactionId: w.Transaction}
		for {
			found, err = c.Operator(file.OperatorToken).LookUpTransaction(ctx, req)
			if err != nil || found.GetNextCursor() == "" {
				return err
			}
			req.Cursor = found.GetNextCursor()
		}
	})
	if err != nil {
		return err
	}
	report := newTransactionReport(w.Transaction, found)
	if w.JSON {
		err = printJSON(std.out, report)
	} else {
		err = report.print(std.out)
	}
	switch {
	case err != nil:
		return err
	case found.GetState() == edgereelv1.TransactionState_TRANSACTION_STATE_NEVER_SEEN:
		return errVerdict
	case found.GetState() == edgereelv1.TransactionState_TRANSACTION_STATE_UNKNOWN:
		return errors.New("the search is incomplete, so the transaction may have been applied")
	}
	return nil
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
		if o.CasinoRound != "" {
			money := func(minor int64) string { return amount(minor, r.Exponent, r.Currency) }
			moved := "paid " + money(o.PaidMinor)
			if o.CostMinor != 0 { // a later step has none, which would make its round look free
				moved = "cost " + money(o.CostMinor) + ", " + moved
			}
			fmt.Fprintf(table, "%s\t%s at %s (UTC)\n", o.Kind, moved, clockTime(o.TimeMS))
			fmt.Fprintf(table, "\tof %s\n\tsequence %d, hash %.16s…\n", o.details(), o.ShardSeq, o.ShardHash)
			continue
		}
		fmt.Fprintf(table, "%s\t%s at %s (UTC)\n", o.Kind, amount(o.AmountMinor, r.Exponent, r.Currency), clockTime(o.TimeMS))
		fmt.Fprintf(table, "\tof %s\n\tbalance after it %s\n\tsequence %d, hash %.16s…\n", o.details(), amount(o.BalanceMinor, r.Exponent, r.Currency), o.ShardSeq, o.ShardHash)
		if o.DebtMinor != 0 {
			fmt.Fprintf(table, "\tdebt after it %s\n", amount(o.DebtMinor, r.Exponent, r.Currency))
		}
	}
	return table.Flush()
}
