package jackpot

import (
	"cmp"
	"slices"
	"strings"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/wallet"
)

// The statuses of a pool.
const (
	StatusActive = "active"
	StatusPaused = "paused"
	StatusHeld   = "held"
)

// PoolsFrom converts and sorts pools. It does not validate them.
func PoolsFrom(list []*edgereelv1.JackpotPool) (pools []Pool) {
	for _, m := range list {
		p := Pool{ID: m.GetId(), Name: m.GetName(), Currency: m.GetCurrency(), Games: slices.Sorted(slices.Values(m.GetGames())), Paused: m.GetPaused()}
		for _, t := range m.GetTiers() {
			p.Tiers = append(p.Tiers, Tier{Name: t.GetName(), RatePPM: t.GetRatePpm(), SeedMinor: t.GetSeedMinor(), OddsMinor: t.GetOddsMinor(), CapMinor: t.GetCapMinor()})
			p.DisplayNames = append(p.DisplayNames, t.GetDisplayName())
		}
		if strings.Join(p.DisplayNames, "") == "" {
			p.DisplayNames = nil
		}
		pools = append(pools, p)
	}
	slices.SortStableFunc(pools, func(a, b Pool) int { return cmp.Compare(a.ID, b.ID) })
	return pools
}

// PoolMessage converts a pool's definition.
func PoolMessage(p *Pool) *edgereelv1.JackpotPool {
	m := &edgereelv1.JackpotPool{Id: p.ID, Name: p.Name, Currency: p.Currency, Games: slices.Clone(p.Games), Paused: p.Paused}
	for _, t := range p.Tiers {
		m.Tiers = append(m.Tiers, &edgereelv1.JackpotTier{Name: t.Name, RatePpm: t.RatePPM, SeedMinor: t.SeedMinor, OddsMinor: t.OddsMinor, CapMinor: t.CapMinor})
	}
	for i, name := range p.DisplayNames {
		m.Tiers[i].DisplayName = name
	}
	return m
}

// Describe returns what follows from a pool's definition alone, or nil if p is nil.
func Describe(p *Pool) *edgereelv1.Jackpot {
	if p == nil {
		return nil
	}
	m := &edgereelv1.Jackpot{Pool: PoolMessage(p), Status: StatusPaused, MaxCostMinor: p.MaxCostMinor()}
	if p.HasCap() {
		m.CapRule = uint32(max(p.CapRule, 1))
	}
	if !p.Paused {
		m.Status, m.Rtp = StatusActive, Share(p).FloatString(6)
	}
	for _, t := range p.Tiers {
		m.Pots = append(m.Pots, &edgereelv1.JackpotPot{Tier: t.Name, MeanOddsMinor: t.MeanOddsMinor()})
	}
	return m
}

// Jackpots returns an operator's pools with their amounts. profile may be nil.
func (b Book) Jackpots(profile *wallet.Operator, cluster string) (list []*edgereelv1.Jackpot) {
	for _, p := range profile.Jackpots() {
		m := Describe(&p)
		currency, _ := profile.Currency(p.Currency)
		m.Operator, m.Exponent = profile.Operator, uint32(currency.Exponent)
		if profile.JackpotsHeld(cluster) {
			m.Status, m.Rtp = StatusHeld, ""
		}
		for i, t := range p.Tiers {
			pot := b.Pot(PotID{Operator: profile.Operator, Pool: p.ID, Currency: p.Currency, Tier: t.Name})
			m.Pots[i].AmountMinor, m.Pots[i].Wins = pot.AmountMinor(t), pot.Wins
		}
		list = append(list, m)
	}
	return list
}

// Defines reports whether an operator's pools have a pot's tier. profile may be nil.
func Defines(profile *wallet.Operator, id PotID) bool {
	return slices.ContainsFunc(profile.Jackpots(), func(p Pool) bool {
		return p.ID == id.Pool && p.Currency == id.Currency && slices.ContainsFunc(p.Tiers, func(t Tier) bool { return t.Name == id.Tier })
	})
}

// Accounts returns the pots of one operator, or of all if operator is empty.
func (b Book) Accounts(operator string, profileOf func(operator string) *wallet.Operator) (list []*edgereelv1.JackpotAccount) {
	for _, p := range b.Pots {
		if operator != "" && operator != p.ID.Operator {
			continue
		}
		profile := profileOf(p.ID.Operator)
		currency, _ := profile.Currency(p.ID.Currency)
		m := &edgereelv1.JackpotAccount{
			Pot: PotIDMessage(p.ID), Exponent: uint32(currency.Exponent), Ended: !Defines(profile, p.ID), FundMinor: p.FundMinor(),
			Total: AmountMessage(p.Total), PaidMinor: p.PaidMinor, Readings: map[uint32]*edgereelv1.JackpotAmount{},
			AddedMinor: p.AddedMinor, RemovedMinor: p.RemovedMinor, Restored: AmountMessage(p.Restored), UnpaidMinor: p.UnpaidMinor, Wins: p.Wins,
		}
		if profile.JackpotsHeld(b.Cluster) {
			m.UnreconciledMinor = max(0, p.UnpaidMinor-p.ReconciledMinor)
		}
		for shard, reading := range p.Readings {
			m.Readings[shard] = AmountMessage(reading)
		}
		for _, c := range p.Changes {
			m.Changes = append(m.Changes, &edgereelv1.JackpotChange{TimeMs: c.TimeMS, Kind: c.Kind, Total: AmountMessage(c.Total), PaidMinor: c.PaidMinor})
		}
		list = append(list, m)
	}
	return list
}

// Wins returns the latest wins of one operator, or of all if operator is empty, newest first.
func (b Book) Wins(operator string) (list []*edgereelv1.JackpotWin) {
	for _, a := range slices.Backward(b.Recent) {
		if operator == "" || operator == a.Pot.Operator {
			list = append(list, &edgereelv1.JackpotWin{
				Pot: PotIDMessage(a.Pot), Number: a.Number, Round: wallet.Ref{Wallet: a.Wallet, Number: a.Round}.String(), TimeMs: a.TimeMS,
				PrizeMinor: a.PrizeMinor(), FromMinor: a.FromMinor, ToMinor: a.ToMinor, Undone: a.Undone,
			})
		}
	}
	return list
}

// PrizeMessage converts a round's prize. It returns nil if there is none.
func PrizeMessage(j wallet.JackpotResult) *edgereelv1.JackpotPrize {
	if j.PrizeMinor == 0 {
		return nil
	}
	return &edgereelv1.JackpotPrize{Pool: j.Pool, Tier: j.Tier, PrizeMinor: j.PrizeMinor}
}

// CounterMessages converts a shard's counters.
func CounterMessages(r wallet.JackpotReport) (list []*edgereelv1.JackpotCounter) {
	waiting := map[PotID]uint32{}
	for _, c := range r.Claims {
		waiting[c.Pot]++
	}
	others := map[PotID]*int64{}
	for _, p := range r.Capped {
		others[p.Pot] = &p.Reading.OthersMinor
	}
	for _, c := range r.Counters {
		list = append(list, &edgereelv1.JackpotCounter{
			Pot: PotIDMessage(c.Pot), Contributed: AmountMessage(c.Contributed), PaidMinor: c.PaidMinor, PaidToMinor: c.PaidToMinor, WaitingClaims: waiting[c.Pot],
			OthersMinor: others[c.Pot],
		})
	}
	return list
}

// Contributions returns what a step has put into each pot. terms may be empty.
func Contributions(terms wallet.JackpotTerms, costMinor int64) (list []*edgereelv1.JackpotContribution, _ error) {
	if terms == "" {
		return nil, nil
	}
	p, err := terms.Pool()
	if err != nil {
		return nil, err
	}
	for _, t := range p.Tiers {
		list = append(list, &edgereelv1.JackpotContribution{Pool: p.ID, Tier: t.Name, Amount: AmountMessage(t.Contribution(p.CountedMinor(costMinor)))})
	}
	return list, nil
}

// PotIDFrom converts a pot's id. It returns zero for nil.
func PotIDFrom(m *edgereelv1.JackpotPotId) PotID {
	return PotID{Operator: m.GetOperator(), Pool: m.GetPool(), Currency: m.GetCurrency(), Tier: m.GetTier()}
}

// PotIDMessage is the inverse of [PotIDFrom].
func PotIDMessage(id PotID) *edgereelv1.JackpotPotId {
	if id == (PotID{}) {
		return nil
	}
	return &edgereelv1.JackpotPotId{Operator: id.Operator, Pool: id.Pool, Currency: id.Currency, Tier: id.Tier}
}

// AmountFrom converts an exact amount.
func AmountFrom(m *edgereelv1.JackpotAmount) wallet.PotAmount {
	return wallet.PotAmount{Minor: m.GetMinor(), Micros: m.GetMicros()}
}

// AmountMessage is the inverse of [AmountFrom].
func AmountMessage(a wallet.PotAmount) *edgereelv1.JackpotAmount {
	return &edgereelv1.JackpotAmount{Minor: a.Minor, Micros: a.Micros}
}
