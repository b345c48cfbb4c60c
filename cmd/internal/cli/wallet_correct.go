package cli

import (
	"context"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
)

// walletCorrect is `edgereel wallet correct`.
type walletCorrect struct {
	cashFlags
	Amount   int64  `help:"Amount in minor units. Write a debit as --amount=-100." required:"" placeholder:"MINOR"`
	Currency string `help:"Currency of the amount (default: the wallet's)." placeholder:"CODE"`
	approverFlags
}

func (*walletCorrect) Help() string {
	return `Credits or debits a wallet, even if its player is blocked. It always needs a second
approver, and is written to the audit log. What the balance does not cover becomes a
debt. Only another correction undoes it.` + cashExits +
		`  edgereel wallet correct 00f3a1… --amount 5000 --transaction fix-4 --reason "dispute won" --approval "$approval"
  edgereel wallet correct 00f3a1… --amount=-700 --transaction fix-5 --reason "payout 12" --approver ben`
}

// Run sends the correction.
func (w *walletCorrect) Run(ctx context.Context, std *streams) error {
	sum := &sumFlags{w.Amount, w.Currency}
	return w.book(ctx, std, sum, func(o *client.Operator) (*edgereelv1.CashResponse, error) {
		return o.Correct(ctx, &edgereelv1.CorrectRequest{
			Wallet: w.Wallet, TransactionId: w.Transaction, AmountMinor: w.Amount, Currency: sum.Currency, Reason: w.Reason, Approver: w.Approver, Approval: w.Approval,
		})
	})
}
