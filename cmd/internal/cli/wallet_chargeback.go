package cli

import (
	"context"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
)

// walletChargeback is `edgereel wallet chargeback`.
type walletChargeback struct {
	cashFlags
	sumFlags
	Original string `help:"Id of the disputed deposit, which can then no longer be reversed." placeholder:"ID"`
	approverFlags
}

func (*walletChargeback) Help() string {
	return `Debits an amount that the payment provider has taken back, even from a blocked wallet.
What the balance does not cover becomes a debt. If you win the dispute, undo the
chargeback with wallet reverse.` + cashExits +
		`  edgereel wallet chargeback 00f3a1… --amount 5000 --original bank-771 --transaction dispute-9 --reason "stolen card"`
}

// Run sends the chargeback.
func (w *walletChargeback) Run(ctx context.Context, std *streams) error {
	return w.book(ctx, std, &w.sumFlags, func(o *client.Operator) (*edgereelv1.CashResponse, error) {
		return o.Chargeback(ctx, &edgereelv1.ChargebackRequest{
			Wallet: w.Wallet, TransactionId: w.Transaction, AmountMinor: w.Amount, Currency: w.Currency, OriginalTransactionId: w.Original,
			Reason: w.Reason, Approver: w.Approver, Approval: w.Approval,
		})
	})
}
