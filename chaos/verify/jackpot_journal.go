package verify

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/edgereel/edgereel/chaos/check"
	"github.com/edgereel/edgereel/internal/casino/jackpot"
	"github.com/edgereel/edgereel/internal/proofs/fairness"
	"github.com/edgereel/edgereel/wallet"
)

// jackpotState is what one shard's journal says about pots. It is part of a checkpoint, so its
// field names must not change.
type jackpotState struct {
	Owners map[wallet.ID]string
	// Pools holds each operator's latest settings, unless operations were skipped since.
	Pools map[string]poolSettings
	// Pots has an empty operator in its key for the wallets that Owners lacks.
	Pots map[wallet.PotID]*potHistory
	// Claims holds the hits that have not been paid.
	Claims []claim
	// FirstSeq is the first operation after those that were skipped.
	FirstSeq uint64
}

type poolSettings struct {
	Pools   []wallet.JackpotPool
	Cluster string
}

type potHistory struct {
	Contributed wallet.PotAmount
	Wins        []win
}

type claim struct {
	wallet.JackpotClaim
	// ContributedMinor is what the shard had put into the pot at the hit.
	ContributedMinor int64
}

type win struct {
	Shard                                uint32
	Seq, Number                          uint64
	FromMinor, ToMinor, ContributedMinor int64
	// Empties is true if the prize is known to be below the cap, so that it must be the whole pot.
	Empties bool
}

func (s *jackpotState) pot(id wallet.PotID) *potHistory {
	if s.Pots[id] == nil {
		s.Pots[id] = &potHistory{}
	}
	return s.Pots[id]
}

func (s *jackpotState) skip() {
	clear(s.Pools)
	s.Claims, s.FirstSeq = nil, 0
}

func (s *jackpotState) followSettings(seq uint64, op wallet.Op) {
	s.FirstSeq = cmp.Or(s.FirstSeq, seq)
	switch o := op.(type) {
	case *wallet.Operator:
		if s.Pools[o.Operator] = (poolSettings{}); o.Settings != nil {
			s.Pools[o.Operator] = poolSettings{o.Settings.Jackpots, o.Settings.JackpotCluster}
		}
	case *wallet.OpenWallet:
		s.Owners[o.Wallet] = o.Operator
	case *wallet.Deposit:
		s.Owners[o.Wallet] = o.Operator
	}
}

// followJackpots checks what needs neither a seed nor another shard.
func (a *auditor) followJackpots(f *check.Fact, op wallet.Op, res *wallet.Result) {
	switch o := op.(type) {
	case *wallet.Play:
		a.checkTerms(f, o, res)
		a.countDraw(f, o, res)
	case *wallet.PayJackpot:
		a.countPayment(f, o, res)
	}
}

// redraw repeats a hit or a miss from the revealed seed. It needs no module.
func (a *auditor) redraw(s *session, step recorded, costMinor int64, seed [32]byte) {
	o, ok := step.op.(*wallet.Play)
	if !ok || o.Jackpot.Terms == "" || step.seq < a.replayFrom {
		return
	}
	a.jackpots.Redrawn++
	if err := jackpot.Verify(o.Jackpot, seed, s.ClientSeed, o.Step, costMinor); err != nil {
		a.fault(check.ReplayMismatch, step.seq, "evaluated here: "+err.Error())
	}
}

// checkTerms compares a step's draw, or its lack of one, with the operator's settings.
func (a *auditor) checkTerms(f *check.Fact, o *wallet.Play, res *wallet.Result) {
	var want wallet.JackpotTerms
	if res.CostMinor > 0 {
		owner := a.Jackpots.Owners[o.Wallet]
		settings, known := a.Jackpots.Pools[owner]
		for _, p := range settings.Pools {
			if !p.Paused && p.Currency == res.Currency && slices.Contains(p.Games, res.Game) {
				want = p.Terms()
			}
		}
		// Skipped operations may include a restore, which holds the pools.
		switch held := settings.Cluster != a.Cluster; {
		case owner == "", a.Partial && (!known || want != "" && o.Jackpot.Terms == ""):
			a.jackpots.termsUnknown++
			return
		case held && !a.Partial:
			want = ""
		}
	}
	if o.Jackpot.Terms != want {
		a.faultIn(f, jackpotCheck, "the jackpot draw is missing, or has other terms than the operator's settings")
	}
}

func (a *auditor) countDraw(f *check.Fact, o *wallet.Play, res *wallet.Result) {
	if res.Jackpot.Pending != (o.Jackpot.Tier != 0) {
		a.faultIn(f, jackpotCheck, "the jackpot draw and its result disagree on whether it hit")
	}
	if o.Jackpot == (wallet.JackpotDraw{}) {
		return
	}
	pool, err := o.Jackpot.Terms.Pool()
	if err != nil || int(o.Jackpot.Tier) > len(pool.Tiers) {
		a.faultIn(f, jackpotCheck, "the jackpot draw has invalid terms or an unknown tier")
		return
	}
	s := &a.Jackpots
	a.jackpots.Draws++
	for i, tier := range pool.Tiers {
		id := wallet.PotID{Operator: s.Owners[o.Wallet], Pool: pool.ID, Currency: res.Currency, Tier: tier.Name}
		pot := s.pot(id)
		pot.Contributed = pot.Contributed.Plus(tier.Contribution(pool.CountedMinor(res.CostMinor)))
		if int(o.Jackpot.Tier) == i+1 {
			s.Claims = append(s.Claims, claim{wallet.JackpotClaim{
				ID: wallet.ClaimID{Epoch: f.Epoch, Seq: f.Seq}, Pot: id, Tier: tier, Roll: o.Jackpot.Roll, Wallet: o.Wallet, Round: res.Round,
			}, pot.Contributed.Minor})
		}
	}
}

func (a *auditor) countPayment(f *check.Fact, o *wallet.PayJackpot, res *wallet.Result) {
	s := &a.Jackpots
	id := wallet.PotID{Operator: s.Owners[o.Wallet], Pool: res.Jackpot.Pool, Currency: res.Currency, Tier: res.Jackpot.Tier}
	paid := win{Shard: a.shard, Seq: f.Seq, Number: o.Number, FromMinor: o.FromMinor, ToMinor: o.ToMinor}
	i := slices.IndexFunc(s.Claims, func(c claim) bool {
		return c.ID == o.Claim && c.Wallet == o.Wallet && c.Round == res.Round && c.Pot.Pool == id.Pool && c.Pot.Tier == id.Tier
	})
	switch {
	case i >= 0:
		c := s.Claims[i]
		if err := fairness.CheckAward(c.Tier, c.Roll, o); err != nil {
			a.faultIn(f, jackpotCheck, err.Error())
		}
		id, paid.ContributedMinor, paid.Empties = c.Pot, c.ContributedMinor, o.PrizeMinor() < cmp.Or(c.Tier.CapMinor, wallet.MaxPrizeMinor)
		s.Claims = slices.Delete(s.Claims, i, i+1)
	case a.Partial && o.Claim.Seq < s.FirstSeq:
		a.jackpots.claimsUnknown++
	default:
		a.faultIn(f, jackpotCheck, fmt.Sprintf("a jackpot is paid for sequence %d, where this round has no waiting claim", o.Claim.Seq))
	}
	if o.Number == 0 {
		a.jackpots.Declined++
		return
	}
	a.jackpots.Wins++
	pot := s.pot(id)
	pot.Wins = append(pot.Wins, paid)
}
