package cli

import (
	"context"
	"fmt"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// walletApprove is `edgereel wallet approve`.
type walletApprove struct {
	reachFlags
	Wallet      string `arg:"" help:"Wallet id, or the name of a player in the cluster file. With --erasure, a player id."`
	Transaction string `help:"Id that the payment will have. Required except with --erasure." placeholder:"ID"`
	Amount      int64  `help:"For a withdrawal: its amount in minor units." placeholder:"MINOR"`
	Currency    string `help:"For a withdrawal: its currency (default ${default})." default:"EUR" placeholder:"CODE"`
	Original    string `help:"For a reversal: the id of the transaction to undo." placeholder:"ID"`
	Chargeback  bool   `help:"Approve a chargeback with this --amount, --currency and --original."`
	Correction  bool   `help:"Approve a correction with this --amount and --currency. Write a debit as --amount=-100."`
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
nothing else. The command needs a personal token and moves no money.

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
	req := &edgereelv1.ApprovePaymentRequest{
		Wallet: file.Wallet(w.Wallet), TransactionId: w.Transaction, OriginalTransactionId: w.Original, Chargeback: w.Chargeback, Correction: w.Correction,
	}
	if w.Amount != 0 {
		req.AmountMinor, req.Currency = w.Amount, w.Currency
	}
	if w.Erasure {
		req = &edgereelv1.ApprovePaymentRequest{ErasedPlayer: w.Wallet}
	}
	res, err := c.Operator(file.OperatorToken).ApprovePayment(ctx, req)
	if err != nil {
		return err
	}
	if w.JSON {
		return printJSON(std.out, approvalReport{1, res.GetApproval(), res.GetExpiresAtMs()})
	}
	if w.Amount != 0 {
		fmt.Fprintf(std.err, "You have approved %s for %s.\n", amountsIn(ctx, c.Operator(file.OperatorToken), w.Currency)(w.Amount), printable(w.Transaction))
	}
	_, err = fmt.Fprintln(std.out, res.GetApproval())
	return err
}
