package e2e

import (
	"bytes"
	"encoding/csv"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"syscall"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
)

// dayPayment is an entry in a brand's account with its payment provider.
type dayPayment struct {
	kind, id, original string
	// changeMinor is negative for a debit.
	changeMinor int64
	approval    string
}

func (d *day) sendPayment(a *account, p dayPayment) (*edgereelv1.CashResponse, error) {
	switch op := d.clerk(a); p.kind {
	case "deposit":
		return op.Deposit(d.ctx, &edgereelv1.DepositRequest{Wallet: a.wallet, TransactionId: p.id, AmountMinor: p.changeMinor, Currency: a.currency})
	case "withdraw":
		return op.Withdraw(d.ctx, &edgereelv1.WithdrawRequest{Wallet: a.wallet, TransactionId: p.id, AmountMinor: -p.changeMinor, Currency: a.currency, Approval: p.approval})
	case "chargeback":
		return op.Chargeback(d.ctx, &edgereelv1.ChargebackRequest{
			Wallet: a.wallet, TransactionId: p.id, AmountMinor: -p.changeMinor, Currency: a.currency, OriginalTransactionId: p.original, Approval: p.approval,
		})
	case "correction":
		return op.Correct(d.ctx, &edgereelv1.CorrectRequest{
			Wallet: a.wallet, TransactionId: p.id, AmountMinor: p.changeMinor, Currency: a.currency, Reason: "bank statement", Approval: p.approval,
		})
	default:
		return op.Reverse(d.ctx, &edgereelv1.ReverseRequest{Wallet: a.wallet, TransactionId: p.id, OriginalTransactionId: p.original, Approval: p.approval})
	}
}

// payWithApproval books a payment, and adds it to the outside account.
func (d *day) payWithApproval(a *account, p dayPayment) {
	req := &edgereelv1.ApprovePaymentRequest{TransactionId: p.id, OriginalTransactionId: p.original, Chargeback: p.kind == "chargeback", Correction: p.kind == "correction"}
	switch p.kind {
	case "deposit", "correction":
		req.AmountMinor, req.Currency = p.changeMinor, a.currency
	case "withdraw", "chargeback":
		req.AmountMinor, req.Currency = -p.changeMinor, a.currency
	}
	var err error
	p.approval, err = d.approve(a, req)
	d.must(err)
	_, err = d.sendPayment(a, p)
	d.must(err)
	a.netMinor.Add(p.changeMinor)
	a.lastPayments = append(a.lastPayments, p)
}

// payAfterMistake makes payments of every kind, with the same ids in both brands.
func (d *day) payAfterMistake(last *disaster) {
	for _, a := range []*account{last.excluded, d.accounts[last.excluded.number+1]} {
		d.awaitClockAfter(a, last.mistake.GetShardTimeMs())
		for _, p := range []dayPayment{
			{kind: "deposit", id: "last-card", changeMinor: 2 * a.firstDepositMinor()},
			{kind: "withdraw", id: "last-payout", changeMinor: -7000},
			{kind: "chargeback", id: "last-dispute", original: "last-card", changeMinor: -300},
			{kind: "reverse", id: "last-appeal", original: "last-dispute", changeMinor: 300},
			{kind: "correction", id: "last-fee", changeMinor: -25},
		} {
			d.payWithApproval(a, p)
		}
	}
}

// rebook does what docs/reference/reconcile.md tells the brands to do after a restore.
func (d *day) rebook(last *disaster) {
	listed := d.readUndoneCash()
	if rows := listed[last.overpaid.wallet]; len(rows) != 1 || rows[0].id != dayMistakeID || len(listed[last.excluded.wallet]) != len(last.excluded.lastPayments) {
		d.t.Fatalf("the list of undone payments has %+v and %+v", rows, listed[last.excluded.wallet])
	}
	d.restartNode(d.voters[0], syscall.SIGKILL) // other voters must know the list too
	payers := d.accountsWhere(func(a *account) bool { return len(a.lastPayments) > 0 })
	d.forEach(payers, func(_ *client.Operator, a *account) error { return d.repeatPayments(a, listed[a.wallet]) })
	d.payWithApproval(last.overpaid, dayPayment{kind: "reverse", id: "discard-mistake", original: dayMistakeID})

	// No list has a deposit that the backup missed, so it takes a correction to pass the block.
	a := last.excluded
	missed := &edgereelv1.DepositRequest{Wallet: a.wallet, TransactionId: "last-second", AmountMinor: 1234, Currency: a.currency}
	if err := refusalOf(d.ctx, d.clerk(a).Deposit, missed); client.CodeOf(err) != "player_blocked" {
		d.t.Errorf("a self-excluded player's new deposit returned %v", err)
	}
	d.checkCorrectionNeedsItsApproval(a)
	d.payWithApproval(a, dayPayment{kind: "correction", id: missed.GetTransactionId(), changeMinor: missed.GetAmountMinor()})
	d.forEach(append(payers, last.overpaid), func(_ *client.Operator, a *account) error {
		return d.compareOutsideAccount(a, last.mistake.GetShardTimeMs())
	})
}

// readUndoneCash returns the listed payments of each wallet.
func (d *day) readUndoneCash() map[string][]dayPayment {
	rows, err := csv.NewReader(bytes.NewReader(readFile(d.t, filepath.Join(d.dir, "undone-cash.csv")))).ReadAll()
	d.must(err)
	listed := map[string][]dayPayment{}
	for _, row := range rows[1:] {
		changeMinor, err := strconv.ParseInt(row[6], 10, 64)
		d.must(err)
		listed[row[4]] = append(listed[row[4]], dayPayment{kind: row[2], id: row[3], original: row[7], changeMinor: changeMinor})
	}
	d.t.Logf("the restore undid %d payments of %d wallets", len(rows)-1, len(listed))
	return listed
}

// repeatPayments sends the original calls, whose approvals the restore has invalidated, and then
// the listed rows, which must be retries of them.
func (d *day) repeatPayments(a *account, listed []dayPayment) error {
	for i, p := range slices.Concat(a.lastPayments, listed) {
		res, err := d.sendPayment(a, p)
		if err == nil && i >= len(a.lastPayments) && !res.GetRepeat() {
			err = errors.New("the brand never made this payment")
		}
		if err != nil {
			return fmt.Errorf("%s %s: %w", p.kind, p.id, err)
		}
	}
	return nil
}

func (d *day) checkCorrectionNeedsItsApproval(a *account) {
	ofWithdrawal, err := d.approve(a, &edgereelv1.ApprovePaymentRequest{TransactionId: "alone", AmountMinor: 1, Currency: a.currency})
	d.must(err)
	for _, approval := range []string{"", ofWithdrawal} {
		req := &edgereelv1.CorrectRequest{Wallet: a.wallet, TransactionId: "alone", AmountMinor: 1, Currency: a.currency, Reason: "test", Approver: "approver", Approval: approval}
		if err := refusalOf(d.ctx, d.clerk(a).Correct, req); client.CodeOf(err) != "second_approver_required" {
			d.t.Errorf("a correction without its own approval returned %v", err)
		}
	}
}

// compareOutsideAccount expects the statement to have exactly the brand's payments since a time.
func (d *day) compareOutsideAccount(a *account, fromMS int64) error {
	page, err := d.clerk(a).GetStatement(d.ctx, &edgereelv1.GetStatementRequest{Wallet: a.wallet, FromMs: fromMS, Limit: 500})
	lines := slices.DeleteFunc(page.GetLines(), func(l *edgereelv1.StatementLine) bool { return l.GetTransactionId() == "" })
	same := func(l *edgereelv1.StatementLine, p dayPayment) bool {
		return l.GetKind() == p.kind && l.GetTransactionId() == p.id && l.GetAmountMinor() == p.changeMinor && l.GetPersonVerified() == (p.kind != "deposit")
	}
	if err == nil && !slices.EqualFunc(lines, a.lastPayments, same) {
		return fmt.Errorf("the outside account has %d payments, and the statement has %v", len(a.lastPayments), lines)
	}
	return err
}
