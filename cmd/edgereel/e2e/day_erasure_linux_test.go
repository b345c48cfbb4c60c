package e2e

import (
	"errors"
	"fmt"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
)

// erasePlayers erases a self-excluded player of each brand while the others play. Each has two
// wallets, and one had money. They stay out of d.accounts, which other acts pay into.
func (d *day) erasePlayers() {
	for brand := range dayBrands {
		var wallets []*account
		for i, currency := range []string{"EUR", "USD"} {
			a := &account{brand: brand, player: "forgotten", currency: currency, region: regionOf(founders[i])}
			res, err := d.clerk(a).OpenWallet(d.ctx, &edgereelv1.OpenWalletRequest{Player: a.player, Currency: currency, HomeRegion: a.region})
			d.must(err)
			a.wallet = res.GetWallet().GetWallet()
			wallets = append(wallets, a)
		}
		a := wallets[0]
		d.must(d.credit(d.clerk(a), a, "first", 500))
		d.erase(wallets...)
	}
	d.checkErased()
}

// erase excludes a player, pays out their first wallet, and erases them.
func (d *day) erase(wallets ...*account) {
	a := wallets[0]
	_, err := d.support(a).BlockPlayer(d.ctx, &edgereelv1.BlockPlayerRequest{Player: a.player, Key: "last", Reason: "her request", SelfExclusion: true})
	d.must(err)
	approval, err := d.approve(a, &edgereelv1.ApprovePaymentRequest{TransactionId: "last", AmountMinor: a.netMinor.Load(), Currency: a.currency})
	d.must(err)
	_, err = d.clerk(a).Withdraw(d.ctx, &edgereelv1.WithdrawRequest{Wallet: a.wallet, TransactionId: "last", AmountMinor: a.netMinor.Load(), Currency: a.currency, Approval: approval})
	d.must(err)
	approved, err := d.office.Operator(d.brands[a.brand].approver).ApprovePayment(d.ctx, &edgereelv1.ApprovePaymentRequest{ErasedPlayer: a.player})
	d.must(err)
	for range 2 {
		_, err = d.clerk(a).ErasePlayer(d.ctx, &edgereelv1.ErasePlayerRequest{Player: a.player, Approval: approved.GetApproval()})
		d.must(err)
	}
	d.erased = append(d.erased, wallets...)
	d.expectAudit(dayBrands[a.brand] + "/clerk: ErasePlayer")
}

func (d *day) checkErased() {
	d.forEach(d.erased, func(op *client.Operator, a *account) error {
		found, readErr := op.GetWallet(d.ctx, a.wallet, false)
		listed, listErr := op.ListBlocks(d.ctx, a.player)
		if b := listed.GetBlocks(); found.GetBlock().GetReason() != "the player is erased" || len(listed.GetWallets()) != 0 || len(b) != 1 || b[0].GetReason() != "" {
			return errors.Join(fmt.Errorf("the erased player has {%v}, and the wallet {%v}", listed, found), readErr, listErr)
		}
		return nil
	})
}
