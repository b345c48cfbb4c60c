package e2e

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
)

const dayBonusID = "weekend-bonus"

func sharedDepositID(*account) string { return "welcome" }

// openOldWallets opens a fifth of the wallets. Only 16 share each transaction id, which
// v0.2.0 can handle.
func (d *day) openOldWallets() {
	d.openWallets(len(d.accounts)+d.script.wallets/5, func(a *account) string { return fmt.Sprint("import-", a.number/16) })
}

func (d *day) openRemainingWallets() {
	d.openWallets(d.script.wallets, sharedDepositID)
	d.promoted, d.carrying = slices.Clone(d.accounts[320:336]), slices.Clone(d.accounts[336:352])
	d.exploiters = slices.Clone(d.accounts[352:360])
}

// bulkCredit credits every wallet of both brands under one transaction id.
func (d *day) bulkCredit() {
	d.forEach(d.accounts, func(op *client.Operator, a *account) error {
		a.gotBonus = true
		return d.credit(op, a, dayBonusID, a.bonusMinor())
	})
}

// chargebacks reverses deposits, some of which may be archived by now.
func (d *day) chargebacks() {
	d.forEach(d.sample(11), func(op *client.Operator, a *account) error {
		switch {
		case !a.gotBonus: // it was opened after the bulk credit, and has no other funds
			return nil
		case a.playing || slices.Contains(d.exploiters, a) || a.number%5 == 0 && slices.Contains(d.carrying, a): // the wallet is in play and must stay funded
			return d.reverse(a, dayBonusID, a.bonusMinor())
		case a.number%5 != 0:
			return d.reverse(a, a.firstDepositID, a.firstDepositMinor())
		}
		// The money has been paid out, so the chargeback leaves a debt that a deposit reduces.
		a.netMinor.Add(-a.firstDepositMinor())
		approval, err := d.approve(a, &edgereelv1.ApprovePaymentRequest{TransactionId: "payout", AmountMinor: a.firstDepositMinor(), Currency: a.currency})
		if err != nil {
			return err
		}
		_, err = d.clerk(a).Withdraw(d.ctx, &edgereelv1.WithdrawRequest{Wallet: a.wallet, TransactionId: "payout", AmountMinor: a.firstDepositMinor(), Currency: a.currency, Approval: approval})
		return errors.Join(err, d.reverse(a, a.firstDepositID, a.firstDepositMinor()), d.credit(op, a, "instalment", 700))
	})
}

func (d *day) reverse(a *account, depositID string, amountMinor int64) error {
	a.netMinor.Add(-amountMinor)
	approval, err := d.approve(a, &edgereelv1.ApprovePaymentRequest{TransactionId: "chargeback", OriginalTransactionId: depositID})
	if err != nil {
		return err
	}
	res, err := d.clerk(a).Reverse(d.ctx, &edgereelv1.ReverseRequest{Wallet: a.wallet, TransactionId: "chargeback", OriginalTransactionId: depositID, Reason: "disputed", Approval: approval})
	if res.GetTombstone() {
		return fmt.Errorf("the cluster has forgotten deposit %s", depositID)
	}
	return err
}

// retryDeposits repeats the first requests of the day. Despite the upgrade, the rotations
// and the failures since then, they must find the same wallet and must not pay again.
func (d *day) retryDeposits() {
	d.forEach(d.sample(13), func(op *client.Operator, a *account) error {
		opened, err := op.OpenWallet(d.ctx, &edgereelv1.OpenWalletRequest{Player: a.player, Currency: a.currency, HomeRegion: a.region})
		if err != nil {
			return err
		}
		res, err := op.Deposit(d.ctx, &edgereelv1.DepositRequest{
			Wallet: opened.GetWallet().GetWallet(), TransactionId: a.firstDepositID, AmountMinor: a.firstDepositMinor(), Currency: a.currency,
		})
		if err == nil && (!res.GetRepeat() || res.GetBalanceMinor() != a.firstDepositMinor()) {
			return fmt.Errorf("the retry did not return the original response: %v", res)
		}
		return err
	})
}

// checkBrandIsolation calls every node about one brand's wallets with the other's token.
func (d *day) checkBrandIsolation() {
	for _, node := range d.members() {
		c := d.signingClient(nil, node)
		d.forEach(d.inPlay(), func(_ *client.Operator, a *account) error {
			other, errs := c.Operator(d.brands[1-a.brand].Token), map[string]error{}
			_, errs["read"] = other.GetWallet(d.ctx, a.wallet, false)
			_, errs["stale read"] = other.GetWallet(d.ctx, a.wallet, true)
			_, errs["statement"] = other.GetStatement(d.ctx, &edgereelv1.GetStatementRequest{Wallet: a.wallet})
			_, errs["lookup"] = other.LookUpTransaction(d.ctx, &edgereelv1.LookUpTransactionRequest{Wallet: a.wallet, TransactionId: a.firstDepositID})
			errs["retried deposit"] = refusalOf(d.ctx, other.Deposit, &edgereelv1.DepositRequest{Wallet: a.wallet, TransactionId: a.firstDepositID, AmountMinor: a.firstDepositMinor(), Currency: a.currency})
			errs["withdrawal"] = refusalOf(d.ctx, other.Withdraw, &edgereelv1.WithdrawRequest{Wallet: a.wallet, TransactionId: "foreign", AmountMinor: 1, Currency: a.currency})
			for call, err := range errs {
				if code := client.CodeOf(err); code != "wrong_operator" && code != "unknown_wallet" {
					return fmt.Errorf("the other brand's %s at %s returned code %q", call, node, code)
				}
			}
			return nil
		})
		for _, b := range d.brands[:len(dayBrands)] {
			if _, err := d.caller(node, b.Token).GetShards(d.ctx); client.CodeOf(err) != "wrong_role" {
				d.t.Fatalf("an audit call to %s with a brand's token returned %v", node, err)
			}
		}
		c.Close()
	}
}

// refusalOf returns the error of a request that the cluster must refuse. A refusal covers
// only its own attempt (PROTOCOL 10), so a call that also lost a response ends as unknown.
// It is then repeated with the same idempotency key, as a brand would do.
func refusalOf[Request, Response any](ctx context.Context, send func(context.Context, Request) (Response, error), req Request) (err error) {
	const callTimeout = 5 * time.Second
	for range dayTimeout / callTimeout {
		call, cancel := context.WithTimeout(ctx, callTimeout)
		_, err = send(call, req)
		cancel()
		if err == nil || client.EffectOf(err) == client.NotApplied {
			break
		}
	}
	return err
}
