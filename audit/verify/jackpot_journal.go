package verify

import (
	"cmp"
	"fmt"
	"slices"
	"sort"

	"github.com/edgereel/edgereel/audit/check"
	"github.com/edgereel/edgereel/audit/fairness"
	"github.com/edgereel/edgereel/wallet"
	"github.com/edgereel/edgereel/wallet/jackpot"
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
	// PaidSeq is the latest claim that was paid. A shard pays its claims in order.
	PaidSeq uint64
	// Cluster is the shard's cluster, if a restore or a draw has shown it since operations were skipped.
	Cluster string
	// Readings holds what the shard was told about the pots with cap rule 2 or 3 since the last restore.
	Readings map[wallet.PotID]*potReadings
	// DroppedReadings is true if readings before a restore were not compared with other shards' wins.
	DroppedReadings bool
}

type poolSettings struct {
	Pools   []wallet.JackpotPool
	Cluster string
}

type potHistory struct {
	Contributed wallet.PotAmount
	Wins        []win
	// OthersMinor is the least by which the pot's total exceeds Contributed.
	OthersMinor int64
	// Declined is the claim with the highest bound since the last win.
	Declined decline
}

// decline is a claim that got nothing. Its roll had to win unless LeastPaidMinor had left the pot.
type decline struct {
	Shard          uint32
	Seq            uint64
	LeastPaidMinor int64
}

func (d decline) stricter(e decline) decline {
	if e.LeastPaidMinor > d.LeastPaidMinor {
		return e
	}
	return d
}

// check takes the pot's paid sum at any time after the claim was declined.
func (d decline) check(id wallet.PotID, paidMinor int64) []check.Problem {
	if d.Seq == 0 || paidMinor >= d.LeastPaidMinor {
		return nil
	}
	return []check.Problem{potProblem(jackpotCheck, id, d.Shard, d.Seq, "the claim got nothing, but the pot held enough for its roll to win")}
}

// dropsFromMinor returns the least that a capped pot must hold beyond its seed for the claim to win.
func (c *claim) dropsFromMinor() int64 {
	return int64(sort.Search(int(c.Tier.CapMinor-c.Tier.SeedMinor), func(fund int) bool {
		return fairness.CheckAward(c.Tier, c.Roll, &wallet.PayJackpot{Number: 1, SeedMinor: c.Tier.SeedMinor, ToMinor: int64(fund)}) == nil
	}))
}

type claim struct {
	wallet.JackpotClaim
	// ContributedMinor is what the shard had put into the pot at the hit.
	ContributedMinor int64
	// Known is the shard's reading at the hit, under cap rule 2 or 3.
	Known wallet.PotReading
}

type win struct {
	Shard                                uint32
	Seq, Number                          uint64
	FromMinor, ToMinor, ContributedMinor int64
	// Empties is true if the prize is known to be below the cap, so that it must be the whole pot.
	Empties bool
	// Declined precedes the win in its shard.
	Declined decline
	// SpentMinor is the pot's spent sum after a win under cap rule 2 or 3, and Epoch that of its claim.
	// Both are 0 for other wins.
	SpentMinor int64
	Epoch      uint32
	// current is true if no restore has followed that epoch.
	current bool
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
	s.enter("")
}

// enter follows a possible restore, which can undo other shards' wins and contributions.
func (s *jackpotState) enter(cluster string) {
	s.Cluster, s.DroppedReadings, s.Readings = cluster, s.DroppedReadings || len(s.Readings) > 0, nil
	for _, pot := range s.Pots {
		pot.OthersMinor, pot.Declined = 0, decline{}
	}
}

func (s *jackpotState) followSettings(seq uint64, op wallet.Op) {
	s.FirstSeq = cmp.Or(s.FirstSeq, seq)
	switch o := op.(type) {
	case *wallet.Operator:
		if s.Pools[o.Operator] = (poolSettings{}); o.Settings != nil {
			s.Pools[o.Operator] = poolSettings{o.Settings.Jackpots, o.Settings.JackpotCluster}
		}
	case *wallet.NewEpoch:
		s.enter(o.Cluster)
	case *wallet.ReadPots:
		for _, p := range o.Pots {
			s.learn(p.Pot, p.Reading, seq)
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
		cluster := a.Cluster
		if a.Partial {
			// Skipped operations may include a restore, which holds the pools. A draw shows that they run.
			if o.Jackpot.Terms != "" {
				a.Jackpots.Cluster = cmp.Or(a.Jackpots.Cluster, settings.Cluster)
			}
			cluster = a.Jackpots.Cluster
		}
		switch {
		case owner == "", a.Partial && (!known || want != "" && cluster == ""):
			a.jackpots.termsUnknown++
			return
		case settings.Cluster != cluster:
			want = ""
		}
	}
	if o.Jackpot.Terms != want {
		a.faultIn(f, jackpotCheck, "the jackpot draw is missing, or has other terms than the operator's settings")
	}
}

func (a *auditor) countDraw(f *check.Fact, o *wallet.Play, res *wallet.Result) {
	hit := o.Jackpot.Hit(res.PotMinor)
	if res.Jackpot.Pending != (hit != 0) || (res.PotMinor != 0) != (o.Jackpot.Capped.Tier != 0) {
		a.faultIn(f, jackpotCheck, "the jackpot draw and its result disagree on whether it hit")
	}
	if o.Jackpot == (wallet.JackpotDraw{}) {
		return
	}
	pool, err := o.Jackpot.Terms.Pool()
	if err != nil || !o.Jackpot.Fits(pool) {
		a.faultIn(f, jackpotCheck, "the jackpot draw has invalid terms or an unknown tier")
		return
	}
	s := &a.Jackpots
	a.jackpots.Draws++
	for i, tier := range pool.Tiers {
		id := wallet.PotID{Operator: s.Owners[o.Wallet], Pool: pool.ID, Currency: res.Currency, Tier: tier.Name}
		pot, capped := s.pot(id), wallet.CappedClaim{}
		if int(o.Jackpot.Capped.Tier) == i+1 {
			capped = wallet.CappedClaim{DropsAtMinor: o.Jackpot.Capped.DropsAtMinor, PotMinor: res.PotMinor, ContributedMinor: pot.Contributed.Minor}
			a.checkKnownPot(f, id, tier, pool.HighestPotMinor(tier, res.CostMinor), res.PotMinor)
		}
		pot.Contributed = pot.Contributed.Plus(tier.Contribution(pool.CountedMinor(res.CostMinor)))
		if int(hit) == i+1 {
			s.Claims = append(s.Claims, claim{wallet.JackpotClaim{
				ID: wallet.ClaimID{Epoch: f.Epoch, Seq: f.Seq}, Pot: id, Tier: tier, Roll: o.Jackpot.Roll, Wallet: o.Wallet, Round: res.Round, Capped: capped,
			}, pot.Contributed.Minor, s.known(id)})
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
		id, paid.ContributedMinor, paid.Empties = c.Pot, c.ContributedMinor, o.PrizeMinor() < cmp.Or(c.Tier.CapMinor, wallet.MaxPrizeMinor)
		if err := a.checkAward(f, &c, o, res, &paid); err != nil {
			a.faultIn(f, jackpotCheck, err.Error())
		}
		s.Claims = slices.Delete(s.Claims, i, i+1)
	case a.Partial && s.PaidSeq < o.Claim.Seq && o.Claim.Seq < s.FirstSeq:
		a.jackpots.claimsUnknown++
	default:
		a.faultIn(f, jackpotCheck, fmt.Sprintf("a jackpot is paid for sequence %d, where this round has no waiting claim", o.Claim.Seq))
	}
	s.PaidSeq = max(s.PaidSeq, o.Claim.Seq)
	if o.Number == 0 {
		a.jackpots.Declined++
		return
	}
	a.jackpots.Wins++
	pot := s.pot(id)
	pot.Wins = append(pot.Wins, paid)
}

func (a *auditor) checkAward(f *check.Fact, c *claim, o *wallet.PayJackpot, res *wallet.Result, paid *win) error {
	if c.Capped != (wallet.CappedClaim{}) {
		return a.checkCappedAward(f, c, o, res, paid)
	}
	if o.Number == 0 {
		a.jackpots.declinedUnrecorded++
	}
	if c.ID.Epoch == f.Epoch { // an older claim may get its award from before the restore
		a.Jackpots.pot(c.Pot).bound(c, paid)
	}
	return fairness.CheckAward(c.Tier, c.Roll, o)
}

// bound follows the least that the pot's total can be: the end of the shard's last prize, plus what
// the shard has contributed since it paid that prize. The registry reads that with every claim.
func (p *potHistory) bound(c *claim, paid *win) {
	if paid.Number == 0 {
		p.Declined = p.Declined.stricter(decline{paid.Shard, paid.Seq, p.OthersMinor + c.ContributedMinor - c.dropsFromMinor() + 1})
		return
	}
	paid.Declined, p.Declined = p.Declined, decline{}
	p.OthersMinor = max(p.OthersMinor, paid.ToMinor-p.Contributed.Minor-1) // 1 covers the fractions
}
