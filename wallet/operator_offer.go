package wallet

import (
	"cmp"
	"slices"
)

// CodeNotOffered means that an operator's catalogue or jurisdiction excludes a game, a
// mode or a currency.
const CodeNotOffered Code = "not_offered"

// An Offer holds the restrictions of a catalogue and a jurisdiction on one game in one
// currency. The zero value restricts nothing.
type Offer struct {
	// Bets has the lower of the two limits on a round's cost.
	Bets         Bets
	modes        []string
	noFeatureBuy bool
}

// Offer reports whether and how the operator offers a game in a currency. If currency is
// empty, only the game and its modes are considered. o may be nil.
func (o *Operator) Offer(game, currency string) (Offer, bool) { return o.offer(game, currency, false) }

// HighestOffer is like Offer, for a player with [HigherStakes].
func (o *Operator) HighestOffer(game, currency string) (Offer, bool) {
	return o.offer(game, currency, true)
}

func (s *Shard) offerTo(a *account, game string) (Offer, bool) {
	return s.operators[a.operator].offer(game, a.currency.Code, a.limits.HigherStakes)
}

func (o *Operator) offer(game, currency string, higherStakes bool) (Offer, bool) {
	set := o.settings()
	offer := Offer{noFeatureBuy: set.Rules.NoFeatureBuy}
	if c := set.Catalogue; c != nil {
		g := c.find(game)
		if g == nil || g.Paused {
			return Offer{}, false
		}
		offer.modes = g.Modes
		if bets := cmp.Or(findBets(g.Bets, currency), findBets(c.Bets, currency)); bets != nil {
			offer.Bets = *bets
		} else if currency != "" && len(g.Bets)+len(c.Bets) > 0 {
			return Offer{}, false
		}
	}
	if limits := set.Rules.CostLimits; len(limits) > 0 && currency != "" {
		i := slices.IndexFunc(limits, func(l CostLimit) bool { return l.Currency == currency })
		if i < 0 { // otherwise a wallet in another currency would escape the limit
			return Offer{}, false
		}
		limitMinor := limits[i].MaxRoundCostMinor
		if higherStakes {
			limitMinor = max(limitMinor, limits[i].HigherRoundCostMinor)
		}
		offer.Bets.MaxRoundCostMinor = stricterLimit(offer.Bets.MaxRoundCostMinor, limitMinor)
	}
	return offer, true
}

// find returns a game's entry, or nil. c may be nil.
func (c *OperatorCatalogue) find(game string) *OfferedGame {
	if c == nil {
		return nil
	}
	if i, found := slices.BinarySearchFunc(c.Games, game, func(g OfferedGame, id string) int { return cmp.Compare(g.Game, id) }); found {
		return &c.Games[i]
	}
	return nil
}

func findBets(list []Bets, currency string) *Bets {
	if i, found := slices.BinarySearchFunc(list, currency, func(b Bets, code string) int { return cmp.Compare(b.Currency, code) }); found {
		return &list[i]
	}
	return nil
}

// AllowsMode reports whether a mode with the given name and cost is offered.
func (o *Offer) AllowsMode(name string, costX100 uint32) bool {
	return (len(o.modes) == 0 || slices.Contains(o.modes, name)) && (!o.noFeatureBuy || costX100 <= plainCostX100)
}

func (o *Offer) allowsCost(costMinor int64) bool {
	return o.Bets.MaxRoundCostMinor == 0 || costMinor <= o.Bets.MaxRoundCostMinor
}

// CheckOffered returns a refusal unless the operator offers a game in a currency. o may
// be nil.
func (o *Operator) CheckOffered(game, currency string) error {
	if _, offered := o.Offer(game, currency); !offered {
		return o.notOffered(game, currency)
	}
	return nil
}

func (o *Operator) notOffered(game, currency string) error {
	if g := o.settings().Catalogue.find(game); g != nil && g.Paused {
		return refuse(CodeNotOffered, "the operator has paused game %q", game)
	}
	return refuse(CodeNotOffered, "the operator does not offer game %.64q in %s", game, currency)
}

// checkOffer refuses a new round that the catalogue or the jurisdiction excludes. The stake
// of a free round need not be a bet level, because the operator has chosen it.
func (s *Shard) checkOffer(a *account, game string, mode Mode, req *PlayRequest, costMinor int64) error {
	offer, offered := s.offerTo(a, game)
	levels := offer.Bets.LevelsMinor
	switch {
	case !offered:
		return s.operators[a.operator].notOffered(game, a.currency.Code)
	case !offer.AllowsMode(mode.Name, mode.CostX100):
		return refuse(CodeNotOffered, "the operator does not offer mode %q of game %q", mode.Name, game)
	case !offer.allowsCost(costMinor):
		return refuse(CodeStakeLimit, "the round costs %s; the limit is %s", a.currency.Text(costMinor), a.currency.Text(offer.Bets.MaxRoundCostMinor))
	case len(levels) > 0 && req.GrantID == "" && !slices.Contains(levels, req.StakeMinor):
		return refuse(CodeStakeLimit, "the stake is %s; the bet levels are %v in minor units", a.currency.Text(req.StakeMinor), levels)
	}
	return nil
}
