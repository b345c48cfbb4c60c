package e2e

import (
	"errors"
	"fmt"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
)

const (
	dayAddedCurrency = "USDT"
	// dayLargeStakeMinor is 250.0000002 USDT, which is far above the cluster's default limit.
	dayLargeStakeMinor = 25_000_000_020
)

// addCurrency gives both brands a currency with 8 decimals. Its wallets hold more than a
// floating-point number can represent, and stay in the books for the audit, the sinks and the restore.
func (d *day) addCurrency() {
	var accounts []*account
	for brand, operator := range dayBrands {
		// Other acts play every wallet at their own small stakes.
		d.ok(d.run("operator", "set", operator, "--currency", dayAddedCurrency, "--decimals", "8",
			"--min-stake-minor", "1", "--max-stake-minor", "100000000000", "--reason", "new market"))
		for _, node := range founders {
			accounts = append(accounts, &account{
				number: len(d.accounts) + len(accounts), brand: brand, currency: dayAddedCurrency, player: "holder-" + node, region: regionOf(node),
			})
		}
	}
	d.forEach(d.openAccounts(accounts, sharedDepositID), func(op *client.Operator, a *account) error {
		for i := range 11 {
			if err := d.credit(op, a, fmt.Sprint("large-", i), 1e15-1); err != nil {
				return err
			}
		}
		return d.playLargeStakes(op, a)
	})
	d.checkAddedCurrency()
}

func (d *day) playLargeStakes(op *client.Operator, a *account) error {
	token, err := op.IssuePlayerToken(d.ctx, &edgereelv1.IssuePlayerTokenRequest{Player: a.player, Wallet: a.wallet, TtlSeconds: 3600})
	if err != nil {
		return err
	}
	session, err := d.office.Player(token.GetToken(), a.wallet).Sit(d.ctx, "harbor-lines", "large")
	if err != nil {
		return err
	}
	for range 5 {
		res, err := session.Play(d.ctx, client.Bet{Mode: "base", StakeMinor: dayLargeStakeMinor})
		if err != nil {
			return err
		}
		a.netMinor.Add(res.GetRoundWinMinor() - dayLargeStakeMinor)
	}
	_, err = session.Close(d.ctx)
	return err
}

func (d *day) checkAddedCurrency() {
	d.forEach(d.accountsWhere(func(a *account) bool { return a.currency == dayAddedCurrency }), func(op *client.Operator, a *account) error {
		res, openErr := op.OpenWallet(d.ctx, &edgereelv1.OpenWalletRequest{Player: a.player, Currency: a.currency, HomeRegion: a.region})
		if w := res.GetWallet(); openErr == nil && (w.GetWallet() != a.wallet || w.GetExponent() != 8) {
			return fmt.Errorf("opening the wallet again returned {%v}", w)
		}
		// A demo opens its wallet in any shard of the region, which may be an added one.
		_, demoErr := op.Launch(d.ctx, &edgereelv1.LaunchRequest{Currency: a.currency, Game: "harbor-lines", Mode: "demo", DemoRegion: a.region})
		return errors.Join(openErr, demoErr)
	})
}
