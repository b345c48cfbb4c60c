package e2e

import (
	"fmt"
	"math/bits"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	"github.com/edgereel/edgereel/analytics/sqlstore"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/node/seamless/pam"
	"github.com/edgereel/edgereel/node/seamless/sandbox"
)

// The day's players contribute to "steady" through every fault, and never win it. Every round of
// "sure" wins, and no other act plays its game.
const (
	dayJackpotGame = "lantern-ways-92"
	dayPools       = `jackpots:
  - id: steady
    currency: EUR
    games: [comet-spins]
    tiers: [{name: grand, rate_ppm: 3333, seed_minor: 100000, odds_minor: 1000000000000000}]
  - id: sure
    currency: EUR
    games: [lantern-ways-92]
    tiers: [{name: mini, rate_ppm: 25000, seed_minor: 1, odds_minor: 100}]
`
	dayAdjustmentMinor = 77_700
)

var dayJackpotBrands = []string{"acme", daySeamlessOperator}

// offerJackpots gives pools to a transfer brand and to the seamless one. Two administrators fund a
// pot, and its winner is then erased.
func (d *day) offerJackpots() {
	path := filepath.Join(d.home, "jackpots.yaml")
	write(d.t, path, []byte(dayPools))
	for _, operator := range dayJackpotBrands {
		d.ok(d.run("operator", "catalogue", "set", operator, path, "--reason", "new jackpots"))
	}
	d.winJackpots()

	for person, token := range map[string]string{"sre": d.file.OperatorToken, "treasurer": d.ok(d.run("cluster", "issue-token", "treasurer", "--role", "admin"))} {
		_, err := d.admin.Operator(token).AdjustJackpot(d.ctx, &edgereelv1.AdjustJackpotRequest{Person: person, Reason: "launch", Adjustment: &edgereelv1.JackpotAdjustment{
			Id: "launch", AmountMinor: dayAdjustmentMinor, To: &edgereelv1.JackpotPotId{Operator: "acme", Pool: "sure", Currency: "EUR", Tier: "mini"},
		}})
		d.must(err)
	}
	lucky := d.openWinner("lucky", regionOf(founders[0]))
	if prizeMinor, err := d.playForJackpot(lucky); err != nil || prizeMinor <= dayAdjustmentMinor {
		d.t.Fatalf("%s: the funded pot paid %d: %v", d.act, prizeMinor, err)
	}
	d.erase(lucky)
	d.checkErased()
}

// openWinner opens a wallet of the transfer brand that no other act uses.
func (d *day) openWinner(player, region string) *account {
	a := &account{player: player, currency: "EUR", region: region}
	res, err := d.clerk(a).OpenWallet(d.ctx, &edgereelv1.OpenWalletRequest{Player: player, Currency: a.currency, HomeRegion: region})
	d.must(err)
	a.wallet, a.shard = res.GetWallet().GetWallet(), res.GetPosition().GetShard()
	d.must(d.credit(d.clerk(a), a, "first", 100*dayStakeMinor))
	return a
}

// winnersOn returns an account of each brand on a shard. It opens wallets until there is one.
func (d *day) winnersOn(shard uint32) (found []*account) {
	for brand, open := range map[int]func(player, region string) *account{0: d.openWinner, daySeamlessBrand: d.openSeamlessAccount} {
		fits := func(a *account) bool { return a.brand == brand && a.shard == shard }
		for !slices.ContainsFunc(d.winners, fits) {
			n := len(d.winners)
			if d.winners = append(d.winners, open(fmt.Sprint("winner-", n), regionOf(founders[n%len(founders)]))); n > 1000 {
				d.t.Fatalf("%s: shard %d gets no new wallets", d.act, shard)
			}
		}
		found = append(found, d.winners[slices.IndexFunc(d.winners, fits)])
	}
	return found
}

// winJackpots lets both brands' players win at the same time on the oldest and the newest shard.
func (d *day) winJackpots() {
	d.forEach(append(d.winnersOn(1), d.winnersOn(uint32(d.shards))...), func(_ *client.Operator, a *account) error {
		prizeMinor, err := d.playForJackpot(a)
		if err == nil && prizeMinor == 0 {
			return fmt.Errorf("%s has won no prize", a.player)
		}
		return err
	})
	d.awaitCasinoBalances(slices.DeleteFunc(slices.Clone(d.winners), func(a *account) bool { return a.casinoToken == "" })...)
	d.await("the casino to be told of every prize", func() (err error) {
		entries := d.casino.Entries()
		for round, prize := range d.casino.prizes.Range {
			if !slices.ContainsFunc(entries, func(e sandbox.Entry) bool { return e.RoundID == round && e.Prize == prize }) {
				err = fmt.Errorf("no win of round %s names %+v", round, prize)
			}
		}
		return err
	})
}

// playForJackpot plays one round, and returns its prize.
func (d *day) playForJackpot(a *account) (prizeMinor int64, _ error) {
	token, err := d.clerk(a).IssuePlayerToken(d.ctx, &edgereelv1.IssuePlayerTokenRequest{Player: a.player, Wallet: a.wallet, TtlSeconds: 3600, CasinoToken: a.casinoToken})
	if err != nil {
		return 0, err
	}
	session, err := d.office.Player(token.GetToken(), a.wallet).Sit(d.ctx, dayJackpotGame, "jackpot")
	if err != nil {
		return 0, err
	}
	step, err := session.Play(d.ctx, client.Bet{Mode: "base", StakeMinor: dayStakeMinor, Action: 1})
	for err == nil && step.GetRoundOpen() {
		step, err = session.Play(d.ctx, client.Bet{Action: uint32(bits.TrailingZeros32(step.GetNextActions()))})
	}
	if err != nil {
		return 0, err
	}
	a.netMinor.Add(step.GetRoundWinMinor() - dayStakeMinor)
	if prizeMinor = step.GetJackpot().GetPrizeMinor(); prizeMinor != 0 && a.casinoToken != "" {
		d.casino.prizes.Store(step.GetCasinoRound(), pam.Prize{Pool: "sure", Tier: "mini", AmountMinor: prizeMinor})
	}
	_, err = session.Close(d.ctx)
	return prizeMinor, err
}

// resumeJackpots checks that a restored cluster plays without its pools until an administrator resumes them.
func (d *day) resumeJackpots() {
	if !d.done.has("jackpots") {
		return
	}
	for _, a := range d.winnersOn(1) {
		if prizeMinor, err := d.playForJackpot(a); err != nil || prizeMinor != 0 {
			d.t.Fatalf("%s: a held pool paid %d: %v", d.act, prizeMinor, err)
		}
	}
	for _, operator := range dayJackpotBrands {
		_, err := d.admin.Operator(d.file.OperatorToken).SetBrand(d.ctx, &edgereelv1.SetBrandRequest{Operator: operator, ResumeJackpots: true, Reason: "restored"})
		d.must(err)
	}
}

// closeJackpots compares the closing pots with the registry, in the day's database and in a rebuilt one.
func (d *day) closeJackpots() {
	rebuilt := filepath.Join(d.t.TempDir(), "rebuilt.db")
	write(d.t, filepath.Join(d.home, "rebuild.yaml"), fmt.Appendf(nil, "database: %q\ncluster: %q\nadmin: 127.0.0.1:0\n", rebuilt, d.file.Path))
	service := launch(d.t, d.command("analytics", "run", "--config", "rebuild.yaml"), syscall.SIGTERM)
	defer service.end(d.t, syscall.SIGTERM)
	for _, database := range []string{d.sinks.databaseURL, rebuilt} {
		store, err := sqlstore.Open(sqlstore.Config{Database: database})
		d.must(err)
		d.await("the closing pots to match the registry", func() error { return store.Read(d.ctx, d.comparePots) })
		d.must(store.Close())
	}
}

func (d *day) comparePots(v *sqlstore.View) error {
	listed, err := d.admin.Operator(d.file.OperatorToken).ListJackpots(d.ctx, &edgereelv1.ListJackpotsRequest{})
	if err != nil {
		return err
	}
	today := time.Now().UTC().Format(time.DateOnly)
	report, err := v.Jackpots(d.ctx, sqlstore.Filter{FromDay: sqlstore.AddDays(today, -1), ToDay: today}, listed.GetAccounts(), false)
	if err != nil {
		return err
	}
	closing, adjustedMinor, restoredMinor := map[[2]string]int64{}, int64(0), int64(0)
	for _, r := range report.GetRows() {
		closing[[2]string{r.GetOperator(), r.GetPool()}] = r.GetClosingMinor()
		adjustedMinor, restoredMinor = adjustedMinor+r.GetAdjustmentsMinor(), restoredMinor+r.GetRestoresMinor()
	}
	differs := func(a *edgereelv1.JackpotAccount) bool {
		return closing[[2]string{a.GetPot().GetOperator(), a.GetPot().GetPool()}] != a.GetFundMinor()
	}
	if len(closing) != 4 || len(listed.GetAccounts()) != 4 || adjustedMinor != dayAdjustmentMinor || slices.ContainsFunc(listed.GetAccounts(), differs) {
		return fmt.Errorf("the report is {%v}, and the registry has %v", report, listed.GetAccounts())
	}
	d.t.Logf("the pots close at %v, including %d from restores", closing, restoredMinor)
	return nil
}
