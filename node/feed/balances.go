package feed

import (
	"errors"
	"math"
	"slices"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/audit"
	"github.com/edgereel/edgereel/wallet"
	"github.com/edgereel/edgereel/wallet/jackpot"
)

// balances is a shard's money at a record that the stream has yet to reach or has just reached.
type balances struct {
	head      wallet.Head
	oldRounds []*edgereelv1.FeedEvent
	totals    []*edgereelv1.BalanceTotal
	jackpots  []*edgereelv1.JackpotCounter
}

// countBalances reads a frozen copy of the state, so that play continues meanwhile.
func (r *reader) countBalances() (*balances, error) {
	state := r.replica.Group.Freeze()
	defer state.Release()
	type account struct {
		operator string
		currency wallet.Currency
	}
	b, totals, boundary := &balances{head: state.Head()}, map[account]*edgereelv1.BalanceTotal{}, audit.BoundaryOf(r.replica.Journal)
	err := state.ScanHoldings(func(h wallet.Holdings, rounds []wallet.OpenRound) {
		if !r.selects(h.Operator) {
			return
		}
		t := totals[account{h.Operator, h.Currency}]
		if t == nil || h.BalanceMinor > math.MaxInt64-t.GetBalanceMinor() || h.DebtMinor > math.MaxInt64-t.GetDebtMinor() {
			t = &edgereelv1.BalanceTotal{Operator: h.Operator, Currency: h.Currency.Code, Exponent: uint32(h.Currency.Exponent)}
			totals[account{h.Operator, h.Currency}], b.totals = t, append(b.totals, t)
		}
		t.BalanceMinor += h.BalanceMinor
		t.DebtMinor += h.DebtMinor
		for _, open := range rounds {
			if boundary.Seq != 0 && open.OpenedMS <= boundary.BeginsMS || r.period != nil && open.OpenedMS < r.period.toMS {
				b.oldRounds = append(b.oldRounds, r.openingOf(h, open))
			}
		}
	})
	if refusal, ok := errors.AsType[*wallet.Refusal](err); ok {
		return nil, api.Refuse("unsupported_version", "%s", refusal)
	}
	b.jackpots = slices.DeleteFunc(jackpot.CounterMessages(state.JackpotReport()), func(c *edgereelv1.JackpotCounter) bool { return !r.selects(c.GetPot().GetOperator()) })
	return b, err
}

func (r *reader) openingOf(h wallet.Holdings, open wallet.OpenRound) *edgereelv1.FeedEvent {
	e := &edgereelv1.FeedEvent{
		Version: api.FeedVersion, Shard: r.shard, TimeMs: open.OpenedMS, Kind: wallet.KindPlay.String(), OpensRound: true,
		Operator: h.Operator, Jurisdiction: h.Jurisdiction, Wallet: open.Wallet.String(), Currency: h.Currency.Code, Exponent: uint32(h.Currency.Exponent),
		Session: wallet.Ref{Wallet: open.Wallet, Number: open.Session}.String(), Round: wallet.Ref{Wallet: open.Wallet, Number: open.Round}.String(),
		Game: open.Game, ModuleDigest: open.Digest.String(), Mode: open.Mode, Grant: open.GrantID,
		BetMinor: open.StakeMinor, CostMinor: open.HeldMinor - open.WinMinor, RoundWinMinor: open.WinMinor, Jackpot: jackpot.PrizeMessage(open.Jackpot),
	}
	if open.GrantID != "" {
		e.PromotionMinor = open.StakeMinor
	}
	if !open.Bet.IsZero() {
		e.CasinoRound = open.Bet.String()
	}
	return e
}

// nextPage removes what fits into one response.
func (b *balances) nextPage() *edgereelv1.ShardBalances {
	n := min(len(b.oldRounds), batchRecords)
	page := &edgereelv1.ShardBalances{OldRounds: b.oldRounds[:n], More: n < len(b.oldRounds)}
	if b.oldRounds = b.oldRounds[n:]; !page.GetMore() {
		page.Totals, page.Jackpots = b.totals, b.jackpots
	}
	return page
}
