package e2e

import (
	"errors"
	"fmt"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
)

// limitLate sets limits after the players have played. They are then signed out, and open a
// wallet in another currency and region.
func (d *day) limitLate() {
	open := func(currency string, shift int) []*account {
		var accounts []*account
		for i := range 2 * len(founders) {
			accounts = append(accounts, &account{
				number: len(d.accounts) + i, brand: i % 2, currency: currency, limited: true,
				player: fmt.Sprint("limited-", i), region: regionOf(founders[(i+shift)%len(founders)]),
			})
		}
		return d.openAccounts(accounts, sharedDepositID)
	}
	d.forEach(open("EUR", 0), func(op *client.Operator, a *account) error {
		session, err := d.sitAtLines(op, a)
		if err != nil {
			return err
		}
		step, err := session.Play(d.ctx, client.Bet{Mode: "base", StakeMinor: dayStakeMinor})
		if err != nil {
			return err
		}
		a.netMinor.Add(step.GetWinMinor() - dayStakeMinor)
		set, err := d.support(a).SetLimits(d.ctx, &edgereelv1.SetLimitsRequest{
			Wallet: a.wallet, Key: "late", Currency: a.currency, MonthlyLossMinor: new(int64(1)), SessionTimeMs: new(int64(7_200_000)),
		})
		if err != nil || set.GetWallet().GetLimits()[0].GetUsed() != dayStakeMinor-step.GetWinMinor() {
			return errors.Join(fmt.Errorf("after a win of %d, the limits are %v", step.GetWinMinor(), set.GetWallet().GetLimits()), err)
		}
		if _, err := d.support(a).SignOut(d.ctx, &edgereelv1.SignOutRequest{Player: a.player, Key: "logout"}); err != nil {
			return err
		}
		if _, err := session.Close(d.ctx); client.CodeOf(err) != "token_revoked" {
			return errors.Join(errors.New("the player was not signed out"), err)
		}
		if session, err = d.sitAtLines(op, a); err == nil {
			_, err = session.Close(d.ctx)
		}
		return err
	})
	open("USD", 1)
	d.checkSecondCurrency()
}

func (d *day) sitAtLines(op *client.Operator, a *account) (*client.Session, error) {
	token, err := op.IssuePlayerToken(d.ctx, &edgereelv1.IssuePlayerTokenRequest{Player: a.player, Wallet: a.wallet, TtlSeconds: 3600})
	if err != nil {
		return nil, err
	}
	return d.office.Player(token.GetToken(), a.wallet).Sit(d.ctx, "harbor-lines", "limited")
}

func (d *day) checkSecondCurrency() {
	second := d.accountsWhere(func(a *account) bool { return a.limited && a.currency == "USD" })
	d.forEach(second, func(op *client.Operator, a *account) error {
		found, err := op.GetWallet(d.ctx, a.wallet, false)
		if l := found.GetWallet().GetLimits(); len(l) != 2 || l[0].GetLimitedIn() != "EUR" || l[1].GetKind() != "session_time" {
			return errors.Join(fmt.Errorf("the second wallet has the limits %v", l), err)
		}
		session, err := d.sitAtLines(op, a)
		if err != nil {
			return err
		}
		if _, err := session.Play(d.ctx, client.Bet{Mode: "base", StakeMinor: dayStakeMinor}); client.CodeOf(err) != "loss_limit" {
			return errors.Join(errors.New("the second wallet escaped the loss limit"), err)
		}
		_, err = session.Close(d.ctx)
		return err
	})
}
