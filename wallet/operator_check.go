package wallet

import (
	"cmp"
	"slices"
)

// Limits of an operator's settings. Changing one requires a new Version.
const (
	maxOfferedGames  = 1000
	maxBetLevels     = 100
	maxSettingsBytes = 32 << 10
	minIntervalMS    = 1000
	maxAbandonedMS   = 366 * 24 * 60 * 60 * 1000
)

// Check returns a refusal if no shard would accept the profile.
func (o *Operator) Check() error {
	if !validName(o.Operator) || len(o.Jurisdiction) > maxNameBytes || o.MinCycleMS < 0 || o.MinCycleMS > maxCycleMS {
		return refuse(CodeInvalid, "an operator needs a name of 1 to %d bytes and a cycle time of 0 to %d ms", maxNameBytes, maxCycleMS)
	}
	set := o.Settings
	if set == nil {
		return nil
	}
	var w writer
	switch set.encode(&w); {
	case len(w.b) > maxSettingsBytes:
		return refuse(CodeInvalid, "the operator's settings take %d bytes, and the limit is %d: list bets once for all games", len(w.b), maxSettingsBytes)
	case set.Revision == 0:
		return refuse(CodeInvalid, "revisions start at 1")
	case o.MinCycleMS < set.Rules.MinCycleMS:
		return refuse(CodeInvalid, "min_cycle_ms is %d, but profile %q requires at least %d", o.MinCycleMS, set.Rules.Name, set.Rules.MinCycleMS)
	}
	return cmp.Or(
		o.checkOrigin(),
		checkInterval("abandoned_after_ms", set.AbandonedAfterMS, maxAbandonedMS),
		checkInterval("reality_check_interval_ms", set.RealityCheckIntervalMS, maxCycleMS),
		set.ZoneOffsets.check(),
		set.Rules.check(),
		set.Catalogue.check(),
		set.Area.check(),
		checkCurrencies(set.Currencies),
		checkPools(set.Jackpots),
	)
}

func checkInterval(field string, valueMS, maxMS int64) error {
	if valueMS != 0 && (valueMS < minIntervalMS || valueMS > maxMS) {
		return refuse(CodeInvalid, "%s is %d; it must be 0, or %d to %d", field, valueMS, minIntervalMS, maxMS)
	}
	return nil
}

func (o *JurisdictionRules) check() error {
	if len(o.Name) > maxNameBytes || o.MinCycleMS < 0 {
		return refuse(CodeInvalid, "a profile needs a name of at most %d bytes, and its min_cycle_ms must not be negative", maxNameBytes)
	}
	for i, l := range o.CostLimits {
		if l.MaxRoundCostMinor <= 0 || !validName(l.Currency) || i > 0 && l.Currency <= o.CostLimits[i-1].Currency {
			return refuse(CodeInvalid, "the profile needs exactly one positive round cost limit for currency %.16q", l.Currency)
		}
		if l.HigherRoundCostMinor != 0 && l.HigherRoundCostMinor < l.MaxRoundCostMinor {
			return refuse(CodeInvalid, "higher_round_cost_minor is less than max_round_cost_minor for currency %q", l.Currency)
		}
	}
	return cmp.Or(
		checkInterval("the profile's reality_check_interval_ms", o.RealityCheckIntervalMS, maxCycleMS),
		checkInterval("game_switch_ms", o.GameSwitchMS, breakMS),
	)
}

func (c *OperatorCatalogue) check() error {
	if c == nil {
		return nil
	}
	if len(c.Games) > maxOfferedGames {
		return refuse(CodeInvalid, "the catalogue has %d games; the limit is %d", len(c.Games), maxOfferedGames)
	}
	for i, g := range c.Games {
		switch {
		case !validName(g.Game) || len(g.Modes) > maxModes:
			return refuse(CodeInvalid, "each game needs an id of 1 to %d bytes, and may have at most %d modes", maxNameBytes, maxModes)
		case len(g.Version) > maxNameBytes:
			return refuse(CodeInvalid, "the version of game %q has more than %d bytes", g.Game, maxNameBytes)
		case i > 0 && g.Game <= c.Games[i-1].Game:
			return refuse(CodeInvalid, "game %q is listed twice or out of order", g.Game)
		}
		if err := checkBets(g.Game, g.Bets); err != nil {
			return err
		}
	}
	return checkBets("the catalogue", c.Bets)
}

func checkBets(owner string, list []Bets) error {
	for i, b := range list {
		wrong := func(format string, args ...any) error {
			return refuse(CodeInvalid, "the %.16q bets of %s: "+format, append([]any{b.Currency, owner}, args...)...)
		}
		switch {
		case !validName(b.Currency) || i > 0 && b.Currency <= list[i-1].Currency:
			return wrong("the currency is missing, listed twice or out of order")
		case len(b.LevelsMinor) > maxBetLevels:
			return wrong("there are %d levels; the limit is %d", len(b.LevelsMinor), maxBetLevels)
		case b.DefaultMinor != 0 && !slices.Contains(b.LevelsMinor, b.DefaultMinor):
			return wrong("the default %d is not one of the levels", b.DefaultMinor)
		case b.MaxRoundCostMinor < 0:
			return wrong("the maximum round cost is negative")
		}
		var previous int64
		for _, level := range b.LevelsMinor {
			if level <= previous {
				return wrong("levels must be positive and ascending, and %d is not", level)
			}
			previous = level
		}
	}
	return nil
}
