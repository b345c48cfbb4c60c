package cli

import (
	"context"
	"fmt"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// walletApprove is `edgereel wallet approve`.
type walletApprove struct {
	reachFlags
	Wallet      string `arg:"" help:"Id of the wallet, or of its player. With --erasure, only the player's."`
	Transaction string `help:"Id that the payment will have. Required except with --erasure." placeholder:"ID"`
	Amount      int64  `help:"For a withdrawal: its amount in minor units." placeholder:"MINOR"`
	Currency    string `help:"Currency of the amount (default: the wallet's)." placeholder:"CODE"`
	Original    string `help:"For a reversal: the id of the transaction to undo." placeholder:"ID"`
	Chargeback  bool   `help:"Approve a chargeback with this --amount and --original."`
	Correction  bool   `help:"Approve a correction with this --amount. Write a debit as --amount=-100."`
	Erasure     bool   `help:"Approve erasing the player, instead of a payment."`
}

// approvalReport is the --json output of wallet approve.
type approvalReport struct {
	Schema      int    `json:"schema"`
	Approval    string `json:"approval"` // the value for --approval
	ExpiresAtMS int64  `json:"expires_at_ms"`
}

func (*walletApprove) Help() string {
	return `Prints your approval of one withdrawal, reversal, chargeback, correction or erasure.
Somebody else passes it to that command with --approval. It is valid for 24 hours and for
nothing else. The command needs a personal token and moves no money. Without the role
read-players it cannot check the wallet, so an amount then needs --currency.

Exit codes: 0 approved, 1 rejected or cluster unreachable, 2 usage.

Examples:
  edgereel wallet approve 00f3a1… --transaction out-13 --amount 900000
  edgereel wallet approve 00f3a1… --transaction back-771 --original bank-771
  edgereel wallet approve 00f3a1… --transaction fix-4 --correction --amount 5000
  edgereel wallet approve anna --erasure`
}

func (w *walletApprove) check() error {
	switch {
	case w.Erasure && (w.Transaction != "" || w.Amount != 0 || w.Original != "" || w.Chargeback || w.Correction):
		return usage("--erasure takes only the player id")
	case w.Erasure:
	case w.Transaction == "":
		return usage("pass --transaction with the id that the payment will have")
	case w.Correction && (w.Amount == 0 || w.Original != "" || w.Chargeback):
		return usage("--correction needs --amount, and excludes --original and --chargeback")
	case w.Chargeback && w.Amount == 0:
		return usage("--chargeback needs --amount")
	case !w.Chargeback && (w.Amount == 0) == (w.Original == ""):
		return usage("pass either --amount for a withdrawal or --original for a reversal")
	}
	return nil
}

// Run prints the approval.
func (w *walletApprove) Run(ctx context.Context, std *streams) error {
	if err := w.check(); err != nil {
		return err
	}
	file, c, err := w.openAsOperator(ctx)
	if err != nil {
		return err
	}
	defer closeClient(c)
	req := &edgereelv1.ApprovePaymentRequest{ErasedPlayer: w.Wallet}
	if !w.Erasure {
		if req, err = w.paymentRequest(ctx, std, nameWallet(file, c, w.Wallet, w.Currency)); err != nil {
			return err
		}
	}
	operator := c.Operator(file.OperatorToken)
	res, err := operator.ApprovePayment(ctx, req)
	if err != nil {
		return err
	}
	if w.JSON {
		return printJSON(std.out, approvalReport{1, res.GetApproval(), res.GetExpiresAtMs()})
	}
	if w.Amount != 0 {
		money := amountsIn(ctx, operator, req.GetCurrency())
		fmt.Fprintf(std.err, "You have approved %s for %s.\n", money(w.Amount), printable(w.Transaction))
	}
	_, err = fmt.Fprintln(std.out, res.GetApproval())
	return err
}

// paymentRequest checks the wallet itself, because a node signs an approval without reading the ledger.
func (w *walletApprove) paymentRequest(
	ctx context.Context, std *streams, name walletName,
) (*edgereelv1.ApprovePaymentRequest, error) {
	req := &edgereelv1.ApprovePaymentRequest{
		TransactionId: w.Transaction, AmountMinor: w.Amount, OriginalTransactionId: w.Original,
		Chargeback: w.Chargeback, Correction: w.Correction,
	}
	err := name.callChecked(ctx, func(named namedWallet, checked bool) error {
		if w.Amount != 0 && named.currency == "" {
			return usage("your token cannot read the wallet: pass --currency, or use a token with the role read-players")
		}
		if !checked {
			fmt.Fprintln(std.err, "note: your token cannot read the wallet, so only the payment will check it")
		}
		req.Wallet = named.id
		if w.Amount != 0 {
			req.Currency = named.currency
		}
		return nil
	})
	return req, err
}
