package e2e

import (
	"fmt"
	"slices"
	"time"

	"go.yaml.in/yaml/v3"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/chaos/testcasino"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/node/seamless/pam"
	"github.com/edgereel/edgereel/wallet"
)

const (
	daySeamlessOperator = "lumen"
	// daySeamlessBrand is its index in books.brands.
	daySeamlessBrand = 2
)

// addSeamlessBrand adds a brand that keeps its players' balances. For the rest of the day, one
// player per region plays, another has free rounds, and a third has left a round open.
func (d *day) addSeamlessBrand() {
	c := &dayCasino{}
	var err error
	c.Server, err = testcasino.Start(d.home, c.front)
	d.must(err)
	d.t.Cleanup(func() { c.Close() })
	d.casino = c
	for _, node := range d.voters {
		d.connectCasino(node)
		d.ok(d.runAny("node", "reload", "--config", d.path(node, "node.yaml")))
	}
	d.setSeamlessBrand(&edgereelv1.SetBrandRequest{Create: true, Seamless: true, Jurisdiction: new("MT"), Area: d.ifAreas(daySeamlessArea), Reason: "new contract"})
	d.issueSeamlessTokens()

	for i, player := range slices.Concat(founders, []string{"promoted", "in-bonus", dayOwedPlayer}) {
		d.openSeamlessAccount(player, regionOf(founders[i%len(founders)])).playing = i < len(founders)
	}
	c.promoted, c.inBonus, c.owed = c.accounts[len(founders)], c.accounts[len(founders)+1], c.accounts[len(founders)+2]
	d.startSeamlessPlayers()
	grant := dayGrant(c.promoted, time.Now().Add(24*time.Hour).UnixMilli())
	grant.Rounds = 100 // each check plays one
	_, err = d.clerk(c.promoted).GrantFreeRounds(d.ctx, grant)
	d.must(err)
	d.payLateWin()
	d.openSeamlessRound()
	d.checkSeamlessBrand()
}

// openSeamlessAccount gives a player money at the casino, and a wallet.
func (d *day) openSeamlessAccount(player, region string) *account {
	c := d.casino
	a := &account{number: len(c.accounts), brand: daySeamlessBrand, player: player, currency: "EUR", region: region}
	a.netMinor.Add(a.firstDepositMinor())
	a.casinoToken = c.Deposit(player, wallet.Currency{Code: a.currency, Exponent: 2}, a.firstDepositMinor())
	c.accounts = append(c.accounts, a)
	d.forEach([]*account{a}, func(op *client.Operator, a *account) error {
		res, err := op.OpenWallet(d.ctx, &edgereelv1.OpenWalletRequest{Player: a.player, Currency: a.currency, HomeRegion: a.region})
		a.wallet, a.shard = res.GetWallet().GetWallet(), res.GetPosition().GetShard()
		return err
	})
	return a
}

// startSeamlessPlayerOn opens wallets until one is on a shard, and starts its player.
func (d *day) startSeamlessPlayerOn(shard uint32, region string) {
	if d.casino == nil {
		return
	}
	for range 200 {
		if a := d.openSeamlessAccount(fmt.Sprint("newcomer-", len(d.casino.accounts)), region); a.shard == shard {
			a.playing = true
			d.startPlayer(a)
			return
		}
	}
	d.t.Fatalf("%s: shard %d gets no seamless wallets", d.act, shard)
}

// connectCasino puts the casino's wallet, if the day has one, into a voter's node.yaml.
func (d *day) connectCasino(node string) {
	if d.casino == nil {
		return
	}
	wallets := d.casino.Settings(daySeamlessOperator)
	// This wallet delays no bet, but the machine may be busy.
	wallets[0].TimeoutMS, wallets[0].RepeatCancelSeconds = 4000, 5
	wallets[0].PromoTypes = true
	document, err := yaml.Marshal(map[string]any{"seamless_wallets": wallets})
	d.must(err)
	d.configure(node, string(document))
}

func (d *day) setSeamlessBrand(req *edgereelv1.SetBrandRequest) {
	req.Operator = daySeamlessOperator
	_, err := d.admin.Operator(d.file.OperatorToken).SetBrand(d.ctx, req)
	d.must(err)
}

func (d *day) issueSeamlessTokens() {
	b := &d.brands[daySeamlessBrand]
	d.ask(b, "cluster", "issue-token", daySeamlessOperator, "--role", "operator")
	b.clerk, b.approver = d.hire(daySeamlessOperator, "clerk"), d.hire(daySeamlessOperator, "approver")
}

// seamlessAccounts returns nothing until the day has a seamless brand.
func (d *day) seamlessAccounts() []*account {
	if d.casino == nil {
		return nil
	}
	return d.casino.accounts
}

func (d *day) startSeamlessPlayers() {
	for _, a := range d.seamlessAccounts() {
		if a.playing {
			d.startPlayer(a)
		}
	}
}

// openSeamlessRound returns the shard time at which the round opened, or 0 without a casino.
func (d *day) openSeamlessRound() (atMS int64) {
	if d.casino == nil {
		return 0
	}
	d.casino.roundOpen = true
	return d.leaveRoundOpen(d.casino.inBonus).GetShardTimeMs()
}

// finishSeamlessRound plays the open round to its end, and reveals its seed for the audit.
func (d *day) finishSeamlessRound() {
	if d.casino == nil {
		return
	}
	a := d.casino.inBonus
	session, err := d.sit(a)
	d.must(err)
	for open := true; open; {
		step, err := session.Play(d.ctx, client.Bet{Action: 1})
		d.must(err)
		if open = step.GetRoundOpen(); !open {
			a.netMinor.Add(step.GetRoundWinMinor() - dayStakeMinor)
		}
	}
	d.casino.roundOpen = false
	_, err = session.Close(d.ctx)
	d.must(err)
}

// checkSeamlessBrand plays a free round, and compares the accounts that are not in play.
func (d *day) checkSeamlessBrand() {
	c := d.casino
	d.must(d.playFreeRound(c.promoted))
	d.awaitCasinoBalances(c.promoted, c.inBonus, c.owed)
	open, err := d.clerk(c.inBonus).ListOpenRounds(d.ctx, &edgereelv1.ListOpenRoundsRequest{})
	d.must(err)
	listed := slices.ContainsFunc(open.GetRounds(), func(r *edgereelv1.OpenRound) bool { return r.GetWallet() == c.inBonus.wallet })
	if listed != c.roundOpen {
		d.t.Errorf("%s: wallet %s should have an open round: %t, but the list is {%v}", d.act, c.inBonus.wallet, c.roundOpen, open)
	}
}

// awaitCasinoBalances waits until the casino has booked what the players were shown.
func (d *day) awaitCasinoBalances(accounts ...*account) {
	d.t.Helper()
	d.await("the casino's books to match", func() error {
		for _, a := range accounts {
			wantMinor := a.netMinor.Load()
			if a == d.casino.inBonus && d.casino.roundOpen {
				wantMinor -= dayStakeMinor
			}
			if gotMinor := d.casino.BalanceMinor(a.casinoToken); gotMinor != wantMinor {
				return fmt.Errorf("the casino has %d for %s, want %d", gotMinor, a.player, wantMinor)
			}
		}
		return nil
	})
}

// reconcileCasino expects an empty outbox and equal books. No seamless player may be playing.
func (d *day) reconcileCasino() {
	c := d.casino
	if c == nil {
		return
	}
	if left, err := testcasino.Drain(d.ctx, d.clerk(c.owed)); left != 0 || err != nil {
		d.t.Fatalf("%s: the outbox still has %d items: %v", d.act, left, err)
	}
	d.awaitCasinoBalances(c.accounts...)
	booked, free := map[string]int{}, 0
	for _, e := range c.Entries() {
		if booked[e.Type]++; e.Type == pam.TypeWithdraw && e.AmountMinor == 0 {
			free++
		}
	}
	bets, wins, refunds := booked[pam.TypeWithdraw], booked[pam.TypeDeposit], booked[pam.TypeCancel]
	if free == 0 || bets == free || bets != wins+refunds {
		d.t.Errorf("%s: the casino has booked %v, with %d free bets", d.act, booked, free)
	}
	d.t.Logf("the casino's books match after %d bets, of which %d were free and %d refunded", bets, free, refunds)
}
