package brands

import (
	"fmt"
	"slices"

	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/wallet"
)

const (
	// adaptedDecimals is how many decimals a Stake Engine game shows. Its libraries format amounts
	// in ways that the adapter cannot change.
	adaptedDecimals = 2
	// firstStepMinor is the lowest stake that pages offer without bet levels, if the range allows it.
	firstStepMinor = 10
)

// HiddenStake returns an error with advice if a Stake Engine game could not show the lowest stake that
// its page would offer under the rules.
func HiddenStake(game string, currency wallet.Currency, rules *wallet.GameRules) error {
	lowestMinor, shownMinor := max(rules.MinStakeMinor, 1), int64(1)
	if len(rules.LevelsMinor) > 0 {
		lowestMinor = rules.LevelsMinor[0]
	} else if rules.MaxStakeMinor >= firstStepMinor {
		lowestMinor = max(lowestMinor, firstStepMinor)
	}
	for range int(currency.Exponent) - adaptedDecimals {
		shownMinor *= 10
	}
	if lowestMinor >= shownMinor {
		return nil
	}
	return fmt.Errorf("game %s was made for Stake Engine and shows only two decimals, so it cannot show a stake of %s: "+
		"give it bet levels of at least %d minor units (%s) in the catalogue, or offer it in a currency with a smaller unit, such as millionths of a coin with two decimals",
		game, currency.Text(lowestMinor), shownMinor, currency.Text(shownMinor))
}

// RunsAdapter reports whether the players of a module get a front end with the Stake Engine adapter.
func (f *FrontEnds) RunsAdapter(state *registry.State, game string, module wallet.Hash) (bool, error) {
	for _, r := range state.Releases(game) {
		if files := r.InForce(); r.Module == registry.Digest(module) && r.Kind == "table" && !files.FrontEnd.IsZero() {
			return f.isAdapted(files.FrontEnd)
		}
	}
	return false, nil
}

// checkAdaptedStakes refuses a catalogue with stakes that its games cannot show. A launch repeats the
// check, so it also covers later changes, and a front end that this node cannot read now.
func (s *Store) checkAdaptedStakes(o *wallet.Operator) error {
	if s.FrontEnds == nil {
		return nil
	}
	c, limits := o.Settings.Catalogue, wallet.Release{MaxStakeMinor: s.MaxStakeMinor, StakeLimits: s.Stakes}
	for _, r := range offeredTables(s.Registry.State(), o) {
		if adapted, _ := s.FrontEnds.isAdapted(r.FrontEnd); !adapted {
			continue
		}
		listed := slices.IndexFunc(c.Games, func(g wallet.OfferedGame) bool { return g.Game == r.Game })
		bets := slices.Concat(c.Games[listed].Bets, c.Bets)
		for _, own := range o.Currencies() { // a game without any bets is offered in all of these
			bets = append(bets, wallet.Bets{Currency: own.Code})
		}
		for _, b := range bets {
			offer, offered := o.Offer(r.Game, b.Currency)
			currency, _ := o.Currency(b.Currency)
			rules := wallet.GameRules{LevelsMinor: offer.Bets.LevelsMinor}
			rules.MinStakeMinor, rules.MaxStakeMinor = limits.Stakes(o, b.Currency)
			if err := HiddenStake(r.Game, currency, &rules); offered && err != nil {
				return err
			}
		}
	}
	return nil
}
