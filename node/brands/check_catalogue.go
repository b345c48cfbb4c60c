package brands

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/wallet"
)

// checkCatalogue refuses a catalogue that names a game, mode, currency or level which players would
// not get. A shard does not repeat this, so a later release cannot make a stored profile invalid.
func (s *Store) checkCatalogue(o *wallet.Operator) error {
	c := o.Settings.Catalogue
	// The ledger's limits come first, because they bound the work below.
	alone := wallet.Operator{Operator: "catalogue", Settings: &wallet.OperatorSettings{Revision: 1, Catalogue: c, Currencies: o.Currencies()}}
	if err := cmp.Or(alone.Check(), checkCurrencies(o, c.Bets)); err != nil {
		return err
	}
	for _, g := range c.Games {
		// A paused game is checked when it resumes, so that a brand can pause one whose release was withdrawn.
		if g.Paused && s.Registry.State().Game(g.Game) != nil {
			continue
		}
		released, _ := s.Registry.State().Desired(g.Game)
		build := cmp.Or(released.Live, released.Canary)
		if build == nil {
			return fmt.Errorf("there is no released game %q: `edgereel games` lists them", g.Game)
		}
		if g.Version != "" {
			if build, released.Canary = s.Registry.State().Pinnable(g.Game, g.Version), nil; build == nil {
				return fmt.Errorf("game %s cannot be pinned to version %q, which has never been live or was withdrawn: choose another version, or remove the pin", g.Game, g.Version)
			}
		}
		game := offeredGame{
			OfferedGame: g, operator: o, modes: slices.Concat(build.Modes, cmp.Or(released.Canary, build).Modes),
			limits: wallet.Release{MinStakeMinor: max(build.StakeMultipleMinor, 1), MaxStakeMinor: s.MaxStakeMinor, StakeLimits: s.Stakes},
		}
		if err := cmp.Or(checkCurrencies(o, g.Bets), game.selectModes()); err != nil {
			return err
		}
		for _, b := range slices.Concat(g.Bets, c.Bets) {
			if err := game.checkBets(b.Currency); err != nil {
				return err
			}
		}
	}
	return s.checkAdaptedStakes(o)
}

// checkStakeRanges refuses new ranges of stakes that exclude a level of the current catalogue.
func checkStakeRanges(o *wallet.Operator, changed []*edgereelv1.BrandCurrency) error {
	if o.Settings.Catalogue == nil {
		return nil
	}
	for _, m := range changed {
		c, _ := o.OwnCurrency(m.GetCurrency())
		for _, g := range o.Settings.Catalogue.Games {
			offer, _ := o.Offer(g.Game, c.Code)
			if levels := offer.Bets.LevelsMinor; len(levels) > 0 && (levels[0] < c.MinStakeMinor || slices.Max(levels) > c.MaxStakeMinor) {
				return fmt.Errorf("the stakes of %s would be %d to %d, but game %s has levels from %d to %d: widen the range with --min-stake-minor and --max-stake-minor, or change the catalogue first",
					c.Code, c.MinStakeMinor, c.MaxStakeMinor, g.Game, levels[0], slices.Max(levels))
			}
		}
	}
	return nil
}

func checkCurrencies(o *wallet.Operator, list []wallet.Bets) error {
	for _, b := range list {
		if err := checkCurrency(o, b.Currency); err != nil {
			return err
		}
	}
	return nil
}

// offeredGame is a game of a catalogue with everything that restricts it.
type offeredGame struct {
	wallet.OfferedGame

	operator *wallet.Operator
	modes    []registry.Mode
	// limits has only the stake limits. Every stake is a multiple of its MinStakeMinor.
	limits wallet.Release
}

// selectModes reduces g.modes to those that are offered, which must include all that are named.
func (g *offeredGame) selectModes() error {
	var known []string
	for _, m := range g.modes {
		if !slices.Contains(known, m.Name) {
			known = append(known, m.Name)
		}
	}
	offer, _ := g.operator.Offer(g.Game, "")
	g.modes = slices.DeleteFunc(g.modes, func(m registry.Mode) bool { return !offer.AllowsMode(m.Name, uint32(m.CostX100)) })
	profile := g.operator.Settings.Rules.Name
	for _, name := range g.Modes {
		if !slices.Contains(known, name) {
			return fmt.Errorf("game %s has no mode %.64q: use %s", g.Game, name, strings.Join(known, ", "))
		}
		if !slices.ContainsFunc(g.modes, func(m registry.Mode) bool { return m.Name == name }) {
			return fmt.Errorf("profile %s does not allow mode %s of game %s: remove the mode", profile, name, g.Game)
		}
	}
	if len(g.modes) == 0 {
		return fmt.Errorf("profile %s allows no mode of game %s: remove the game", profile, g.Game)
	}
	return nil
}

func (g *offeredGame) checkBets(currency string) error {
	offer, offered := g.operator.HighestOffer(g.Game, currency)
	if !offered {
		return fmt.Errorf("profile %s does not allow %s: remove its bets", g.operator.Settings.Rules.Name, currency)
	}
	least, greatest := g.limits.Stakes(g.operator, currency)
	levels, multiple := offer.Bets.LevelsMinor, g.limits.MinStakeMinor
	if least = max(least, 1); len(levels) == 0 { // at least the lowest stake must work
		levels = []int64{(least + multiple - 1) / multiple * multiple}
	}
	for _, level := range levels {
		if level%multiple != 0 {
			return fmt.Errorf("game %s takes only multiples of %d, and %s has the level %d: change it, or give the game its own bets", g.Game, multiple, currency, level)
		}
	}
	lowest, highest := levels[0], levels[len(levels)-1]
	if lowest < least || highest > greatest {
		return fmt.Errorf("game %s has %s levels from %d to %d, but the stakes are limited to %d to %d: change the levels, or ask an administrator to run "+
			"`edgereel operator set %s --currency %s --min-stake-minor %d --max-stake-minor %d --reason TEXT`",
			g.Game, currency, lowest, highest, least, greatest, g.operator.Operator, currency, min(lowest, least), max(highest, greatest))
	}
	return g.checkCosts(offer.Bets, currency, lowest, highest)
}

// checkCosts requires a mode for the highest level, and a level for each named mode.
func (g *offeredGame) checkCosts(bets wallet.Bets, currency string, lowest, highest int64) error {
	affordable := func(m registry.Mode, stakeMinor int64) bool {
		return bets.MaxRoundCostMinor == 0 || (stakeMinor*m.CostX100-1)/100 < bets.MaxRoundCostMinor
	}
	for _, m := range g.modes {
		if most := math.MaxInt64 / max(m.CostX100, m.MaxWinX, 1); highest > most {
			return fmt.Errorf("at the %s level %d, the amounts of game %s would overflow 64 bits: use levels up to %d", currency, highest, g.Game, most)
		}
		if len(g.Modes) > 0 && !affordable(m, lowest) {
			return fmt.Errorf("a round in %s may cost at most %d, which excludes mode %s of game %s at every level: remove the mode", currency, bets.MaxRoundCostMinor, m.Name, g.Game)
		}
	}
	if !slices.ContainsFunc(g.modes, func(m registry.Mode) bool { return affordable(m, highest) }) {
		return fmt.Errorf("a round in %s may cost at most %d, which excludes the stake %d in game %s: change the bets", currency, bets.MaxRoundCostMinor, highest, g.Game)
	}
	return nil
}
