package wallet

import (
	"math"
	"math/bits"
	"slices"
)

// GameRules tells a front end which new rounds a wallet may start in a game.
type GameRules struct {
	// Modes is empty if no round can start. A mode is listed only if some stake keeps it
	// within MaxRoundCostMinor, and a stake only if some mode does.
	Modes []string
	// LevelsMinor is empty if any stake in the range is allowed.
	LevelsMinor            []int64
	DefaultMinor           int64
	MinStakeMinor          int64
	MaxStakeMinor          int64
	MaxRoundCostMinor      int64
	MinCycleMS             int64
	RealityCheckIntervalMS int64
	Presentation           PresentationRules
	// Pool is the active pool of paid rounds, or nil. Callers must not modify it.
	Pool *JackpotPool
}

// GameRules combines the limits of a game, the player, their operator and its jurisdiction.
func (s *Shard) GameRules(wallet ID, game string) (rules GameRules) {
	a, g := s.account(wallet), s.games[game]
	if a == nil || g == nil {
		return rules
	}
	profile := s.operators[a.operator]
	if profile != nil {
		rules.MinCycleMS = profile.MinCycleMS
	}
	rules.RealityCheckIntervalMS, rules.Presentation = s.realityCheckIntervalMS(a), profile.settings().Rules.Presentation
	offer, offered := s.offerTo(a, game)
	offer.Bets.MaxRoundCostMinor = stricterLimit(offer.Bets.MaxRoundCostMinor, s.current(a.limits.StakeCap).Value)
	build := s.buildFor(a, g)
	if !offered || build == nil {
		return rules
	}
	rules.Pool = s.poolOf(a, game)
	least, greatest := s.stakes(&g.release, a)
	levels := offer.Bets.LevelsMinor
	if len(levels) > 0 {
		first, _ := slices.BinarySearch(levels, least)
		if first == len(levels) {
			return rules
		}
		levels, least = levels[first:], levels[first]
	}
	for _, mode := range build.Modes {
		if most := min(greatest, offer.maxStake(mode)); most >= least && offer.AllowsMode(mode.Name, mode.CostX100) {
			rules.Modes = append(rules.Modes, mode.Name)
			rules.MinStakeMinor, rules.MaxStakeMinor = least, max(rules.MaxStakeMinor, most)
		}
	}
	rules.MaxRoundCostMinor = offer.Bets.MaxRoundCostMinor
	rules.setLevels(levels, offer.Bets.DefaultMinor)
	return rules
}

// setLevels keeps the levels up to the maximum stake. If that excludes the default bet,
// the lowest level replaces it.
func (r *GameRules) setLevels(levels []int64, defaultMinor int64) {
	levels = slices.DeleteFunc(slices.Clone(levels), func(level int64) bool { return level > r.MaxStakeMinor })
	if len(levels) == 0 {
		return
	}
	r.LevelsMinor, r.DefaultMinor, r.MaxStakeMinor = levels, levels[0], levels[len(levels)-1]
	if slices.Contains(levels, defaultMinor) {
		r.DefaultMinor = defaultMinor
	}
}

// maxStake returns the highest stake at which a mode stays within the cost limit.
func (o *Offer) maxStake(mode Mode) int64 {
	high, low := bits.Mul64(uint64(o.Bets.MaxRoundCostMinor), plainCostX100)
	if o.Bets.MaxRoundCostMinor == 0 || high >= uint64(mode.CostX100) {
		return math.MaxInt64
	}
	stake, _ := bits.Div64(high, low, uint64(mode.CostX100))
	return int64(min(stake, math.MaxInt64))
}
