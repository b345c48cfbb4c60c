package experiment

import (
	"context"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/audit/load"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/wallet/moneytext"
)

// fundedStakes is the number of stakes that a player of an existing cluster gets at a time.
const fundedStakes = 50

// takeBackLimit is how long the withdrawals at the end may take together.
const takeBackLimit = 2 * time.Minute

// Money describes the payments and rounds of a run on an existing cluster.
type Money struct {
	// Operator is the brand whose books change.
	Operator string `json:"operator"`
	Currency string `json:"currency"`
	Players  int    `json:"players"`
	// FundsMinor is what each player gets at the start, and again whenever they run out.
	FundsMinor int64 `json:"funds_minor"`
	StakeMinor int64 `json:"stake_minor"`
	// RoundsPerMinute is the most that all players together can play.
	RoundsPerMinute int64 `json:"rounds_per_minute"`
	// Seconds is the planned time of play. Slow commands and a slow recovery add to it.
	Seconds float64 `json:"seconds"`
}

// String describes the amounts in a few sentences.
func (m Money) String() string {
	text := func(minor int64) string { return moneytext.OfCode(minor, m.Currency) }
	return fmt.Sprintf(`The run moves money of the brand %s:
  It deposits %s: %s for each of %d new players, and again for one who runs out.
  They stake %s a round, at most %s a minute, for %.0f s plus any delays.
  Meanwhile it keeps withdrawing and repaying %s, and its lock deposits as much every %.0f s.
  At the end it withdraws all that is left. The rounds and payments stay in the brand's reports.`,
		m.Operator, text(m.FundsMinor*int64(m.Players)), text(m.FundsMinor), m.Players,
		text(m.StakeMinor), text(m.StakeMinor*m.RoundsPerMinute), m.Seconds, text(1), lockSpan.Seconds())
}

// funds returns the amount that a player gets at a time.
func (r *run) funds() int64 {
	if r.existing() != nil {
		return fundedStakes * r.cfg.StakeMinor
	}
	return fundsMinor
}

func (in *existing) money() Money {
	s := in.run.cfg.Scenario
	think := time.Duration(s.Load.Think)
	if s.Load.OwnClients {
		think /= 2
	}
	think = max(think, 100*time.Microsecond) // no round is faster
	return Money{
		Operator: in.claims.Operator, Currency: currency, Players: s.Load.Players, FundsMinor: in.run.funds(), StakeMinor: in.run.cfg.StakeMinor,
		RoundsPerMinute: int64(s.Load.Players) * int64((time.Minute+think-1)/think), Seconds: time.Duration(s.Length + s.Hypothesis.For).Seconds(),
	}
}

// inspectBrand refuses a real brand and one at which the players cannot play. It warns if the brand is in use.
func (in *existing) inspectBrand(ctx context.Context) error {
	const useIt = "pass it to `edgereel-chaos token --operator`"
	const advice = "create a brand for tests with `edgereel operator create`, and " + useIt
	if err := load.RefuseRealBrand(ctx, in.ask, in.Token, useIt); err != nil {
		return err
	}
	name := in.claims.Operator
	brand, err := in.ask.Operator(in.Token).Brand(ctx, name)
	switch {
	case err != nil && !lacksRole(err):
		return fmt.Errorf("read the token's brand %s: %w", name, err)
	case brand.GetSeamless():
		return fmt.Errorf("the brand %s keeps its players' balances itself, so the run cannot fund any; %s", name, advice)
	}
	if funded, err := in.hasBalances(ctx); err != nil {
		in.warn("it is unknown whether the brand %s has other players: %v", name, err)
	} else if funded {
		in.warn("the brand %s has other players with money, and the test rounds will count in its revenue; %s", name, advice)
	}
	if len(brand.GetJackpots()) > 0 {
		in.warn("the brand %s has jackpots, which the test players may raise and win", name)
	}
	if brand.GetSecondApprover() {
		in.warn("withdrawals at the brand %s need a second approver, so the run cannot take its money back", name)
	}
	return nil
}

// hasBalances reports whether a wallet of the brand has a balance or a debt. Earlier runs have emptied theirs.
func (in *existing) hasBalances(ctx context.Context) (bool, error) {
	feed := in.ask.Feed(func() (string, error) { return in.Token, nil })
	for shard := range in.startSeq { // one at a time, because a voter reads all wallets of the shard
		totals, err := balancesOf(ctx, feed, shard, in.claims.Operator)
		if err != nil {
			return false, err
		}
		if slices.ContainsFunc(totals, func(t *edgereelv1.BalanceTotal) bool { return t.GetBalanceMinor() != 0 || t.GetDebtMinor() != 0 }) {
			return true, nil
		}
	}
	return false, nil
}

func balancesOf(ctx context.Context, feed *client.Feed, shard uint32, operator string) ([]*edgereelv1.BalanceTotal, error) {
	ctx, cancel := context.WithTimeout(ctx, 20*time.Second)
	defer cancel()
	for res, err := range feed.Follow(ctx, &edgereelv1.FollowRequest{After: &edgereelv1.Cursor{Shard: shard}, FromHead: true, Operator: operator, WithBalances: true}) {
		if b := res.GetBalances(); err != nil || b != nil && !b.GetMore() {
			return b.GetTotals(), err
		}
	}
	return nil, ctx.Err()
}

// takeBack empties the wallets of the players and the lock, and describes the outcome.
func (in *existing) takeBack(ctx context.Context) string {
	ctx, cancel := context.WithTimeout(ctx, takeBackLimit)
	defer cancel()
	wallets := []string{in.lock.wallet}
	for wallet := range in.run.walletShards.Range {
		wallets = append(wallets, fmt.Sprint(wallet))
	}
	var totalMinor atomic.Int64
	errs := make([]error, len(wallets))
	var work errgroup.Group
	work.SetLimit(openAtOnce)
	for n, wallet := range wallets {
		work.Go(func() error {
			var minor int64
			minor, errs[n] = in.empty(ctx, wallet)
			totalMinor.Add(minor)
			return errs[n]
		})
	}
	complete := work.Wait() == nil
	text := fmt.Sprintf("took back %s from the test wallets", moneytext.OfCode(totalMinor.Load(), currency))
	if complete {
		return text
	}
	for n, err := range errs {
		if err != nil {
			in.progress(fmt.Sprintf("warning: money may be left in the wallet %s; see `edgereel wallet withdraw --help`: %v", wallets[n], err))
		}
	}
	return text + ", but could not empty them all"
}

// empty withdraws a wallet's balance and returns the amount.
func (in *existing) empty(ctx context.Context, wallet string) (int64, error) {
	operator := in.ask.Operator(in.run.paymentToken())
	shown, err := operator.GetWallet(ctx, wallet, false)
	minor := shown.GetWallet().GetBalanceMinor()
	if err == nil && minor > 0 {
		_, err = operator.Withdraw(ctx, &edgereelv1.WithdrawRequest{
			Wallet: wallet, TransactionId: in.run.name + "-" + wallet, AmountMinor: minor, Currency: currency, Reason: in.reason("ended"),
		})
	}
	if err != nil {
		return 0, err
	}
	if held := shown.GetWallet().GetHeldMinor(); held > 0 {
		return minor, fmt.Errorf("an open round holds %s", moneytext.OfCode(held, currency))
	}
	return minor, nil
}
