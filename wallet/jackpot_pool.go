package wallet

import (
	"math"
	"math/bits"
	"slices"
	"strings"
	"unicode/utf8"
)

// versionJackpots is the first ledger version with progressive jackpots.
const versionJackpots = 8

// versionCapRule is the first ledger version with [CapRuleShard] and the display names of tiers.
const versionCapRule = 9

// versionEqualShares is the first ledger version with [CapRuleEqualShares].
const versionEqualShares = 10

// MaxPrizeMinor is the most that one jackpot win pays. Any excess stays in the pot.
const MaxPrizeMinor = 1_000_000_000_000_000

// Limits of jackpots. Changing one requires a new Version.
const (
	maxPools            = 32
	maxTiers            = 4
	maxDisplayNameRunes = 64
	maxPotNameBytes     = 24
	maxSeedMinor        = MaxPrizeMinor / 10
	maxOddsMinor        = 1_000_000_000_000_000
	// capSteps is the mean number of claims while a pot grows from its seed to its cap, under cap rule 1.
	capSteps = 100
	million  = 1_000_000
)

// JackpotPool defines a progressive jackpot. Its methods require a pool that passes Check.
type JackpotPool struct {
	ID string
	// Name is an optional title for players.
	Name     string
	Currency string
	Games    []string
	Paused   bool
	Tiers    []JackpotTier
	// CapRule is [CapRuleShard], [CapRuleEqualShares], or 0 for cap rule 1 and in a pool without a cap.
	// DisplayNames is nil, or has an optional name for players for each tier. Both require ledger
	// version 9, and cap rule 3 requires version 10.
	CapRule      uint8
	DisplayNames []string
}

// DisplayName returns the name that players see for a tier.
func (p *JackpotPool) DisplayName(tier string) string {
	for i, name := range p.DisplayNames {
		if name != "" && p.Tiers[i].Name == tier {
			return name
		}
	}
	return tier
}

// HasCap reports whether any tier has a cap.
func (p *JackpotPool) HasCap() bool {
	return slices.ContainsFunc(p.Tiers, func(t JackpotTier) bool { return t.CapMinor != 0 })
}

// JackpotTier holds the terms of one pot. It has either OddsMinor or CapMinor.
type JackpotTier struct {
	Name string `json:"name"`
	// RatePPM is the millionths of a round's cost that go into the pot.
	RatePPM int64 `json:"rate_ppm"`
	// SeedMinor is what the operator adds to each prize.
	SeedMinor int64 `json:"seed_minor"`
	// OddsMinor is the mean turnover between wins.
	OddsMinor int64 `json:"odds_minor,omitempty"`
	// CapMinor is the amount by which the pot must drop.
	CapMinor int64 `json:"cap_minor,omitempty"`
}

// CapStepMinor returns the mean growth of a capped pot between two claims under cap rule 1.
func (t JackpotTier) CapStepMinor() int64 { return (t.CapMinor - t.SeedMinor) / capSteps }

// ClaimOddsMinor returns the mean turnover between claims under cap rule 1. Without a cap, every claim wins.
func (t JackpotTier) ClaimOddsMinor() int64 {
	if t.CapMinor == 0 {
		return t.OddsMinor
	}
	return t.CapStepMinor() * million / t.RatePPM
}

// MeanOddsMinor returns the mean turnover between wins. A capped pot drops halfway on average.
func (t JackpotTier) MeanOddsMinor() int64 {
	if t.CapMinor == 0 {
		return t.OddsMinor
	}
	return int64(mulDiv(t.span(), million/2, uint64(t.RatePPM)))
}

// weight returns how many of the 2^64 draws hit a tier for each minor unit of cost. Since cap rule
// 2, that is the mean.
func (p *JackpotPool) weight(t JackpotTier) uint64 {
	if p.ShardDecides() {
		return math.MaxUint64 / uint64(t.MeanOddsMinor())
	}
	return math.MaxUint64 / uint64(t.ClaimOddsMinor())
}

// Contribution returns what a cost from [JackpotPool.CountedMinor] adds to the pot.
func (t JackpotTier) Contribution(countedMinor int64) PotAmount {
	micros := countedMinor % million * t.RatePPM
	return PotAmount{countedMinor/million*t.RatePPM + micros/million, micros % million}
}

// MaxCostMinor returns the highest cost at which the tiers' chances add up to at most 1. Under
// cap rule 3, a pool with several tiers counts half of that, to leave a chance for its full pots.
func (p *JackpotPool) MaxCostMinor() int64 {
	var sum, carry uint64
	for _, t := range p.Tiers {
		if sum, carry = bits.Add64(sum, p.weight(t), 0); carry != 0 {
			return 0
		}
	}
	limitMinor := int64(math.MaxUint64 / sum)
	if p.CapRule == CapRuleEqualShares && len(p.Tiers) > 1 {
		return limitMinor - limitMinor/2 // it rounds up, so that every valid pool can switch
	}
	return limitMinor
}

// CountedMinor returns the part of a round's cost that contributes and draws.
func (p *JackpotPool) CountedMinor(costMinor int64) int64 {
	return max(0, min(costMinor, p.MaxCostMinor()))
}

// TierAt returns the tier that a uniform draw hits, counted from 1, or 0 for a miss. Since cap
// rule 2 it returns only uncapped tiers; see [JackpotPool.DrawAt].
func (p *JackpotPool) TierAt(draw uint64, costMinor int64) uint8 {
	if p.ShardDecides() {
		return p.DrawAt(draw, costMinor).Tier
	}
	counted := uint64(p.CountedMinor(costMinor))
	for i, t := range p.Tiers {
		width := counted * p.weight(t)
		if draw < width {
			return uint8(i + 1)
		}
		draw -= width
	}
	return 0
}

// Jackpots returns the operator's pools, which callers must not modify. o may be nil.
func (o *Operator) Jackpots() []JackpotPool { return o.settings().Jackpots }

// JackpotsHeld reports whether the pools wait to be resumed in a cluster. o may be nil.
func (o *Operator) JackpotsHeld(cluster string) bool {
	return o.settings().hasJackpots() && o.Settings.JackpotCluster != cluster
}

// ActivePool returns the pool in which a game's paid rounds take part, or nil. o may be nil.
func (o *Operator) ActivePool(cluster, game, currency string) *JackpotPool {
	pools := o.Jackpots()
	for i := range pools {
		if p := &pools[i]; p.Currency == currency && !p.Paused && slices.Contains(p.Games, game) && !o.JackpotsHeld(cluster) {
			return p
		}
	}
	return nil
}

func (o *OperatorSettings) hasJackpots() bool { return len(o.Jackpots) != 0 || o.JackpotCluster != "" }

func checkPools(pools []JackpotPool) error {
	if len(pools) > maxPools {
		return refuse(CodeInvalid, "the operator has %d jackpots; the limit is %d", len(pools), maxPools)
	}
	poolOf := map[[2]string]string{}
	for i, p := range pools {
		if err := p.Check(); err != nil {
			return err
		}
		if i > 0 && p.ID <= pools[i-1].ID {
			return p.invalid("it is listed twice or out of order")
		}
		for _, game := range p.Games {
			key := [2]string{game, p.Currency}
			if other := poolOf[key]; other != "" {
				return p.invalid("game %q is already in the %s jackpot %q", game, p.Currency, other)
			}
			poolOf[key] = p.ID
		}
	}
	return nil
}

// Check returns a refusal if no shard would accept the pool.
func (p *JackpotPool) Check() error {
	switch {
	case len(p.Name) > maxNameBytes:
		return p.invalid("its name may have at most %d bytes", maxNameBytes)
	case !ValidCurrencyCode(p.Currency):
		return p.invalid("%.16q is not a currency code", p.Currency)
	case len(p.Games) == 0 || slices.ContainsFunc(p.Games, func(game string) bool { return !validName(game) }):
		return p.invalid("it needs at least one game, and each game needs an id of 1 to %d bytes", maxNameBytes)
	case p.DisplayNames != nil && (len(p.DisplayNames) != len(p.Tiers) || strings.Join(p.DisplayNames, "") == ""):
		return p.invalid("its display names do not match its tiers")
	case slices.ContainsFunc(p.DisplayNames, func(name string) bool {
		return utf8.RuneCountInString(name) > maxDisplayNameRunes || !utf8.ValidString(name)
	}):
		return p.invalid("a tier's display_name may have at most %d characters, in UTF-8", maxDisplayNameRunes)
	}
	return p.checkTerms()
}

func (p *JackpotPool) checkTerms() error {
	const nameRule = "1 to %d lowercase letters, digits, hyphens and underscores"
	if !validPotName(p.ID) {
		return p.invalid("its id needs "+nameRule, maxPotNameBytes)
	}
	if len(p.Tiers) == 0 || len(p.Tiers) > maxTiers {
		return p.invalid("it needs 1 to %d tiers", maxTiers)
	}
	if p.CapRule != 0 && (!p.ShardDecides() || p.CapRule > CapRuleEqualShares || !p.HasCap()) {
		return p.invalid("it cannot have cap rule %d", p.CapRule)
	}
	for i, t := range p.Tiers {
		switch {
		case !validPotName(t.Name) || slices.ContainsFunc(p.Tiers[:i], func(x JackpotTier) bool { return x.Name == t.Name }):
			return p.invalid("tier %.32q needs a unique name of "+nameRule+"; put any other text into its display_name", t.Name, maxPotNameBytes)
		case t.RatePPM < 1 || t.RatePPM > million:
			return p.invalid("tier %q needs a rate_ppm of 1 to %d", t.Name, million)
		case t.SeedMinor < 1 || t.SeedMinor > maxSeedMinor:
			return p.invalid("tier %q needs a seed_minor of 1 to %d", t.Name, int64(maxSeedMinor))
		case (t.OddsMinor == 0) == (t.CapMinor == 0):
			return p.invalid("tier %q needs either odds_minor or cap_minor, because a cap determines the odds", t.Name)
		case t.CapMinor != 0 && (t.CapMinor < t.SeedMinor+capSteps || t.CapMinor > maxSeedMinor):
			return p.invalid("tier %q needs a cap_minor of %d to %d", t.Name, t.SeedMinor+capSteps, int64(maxSeedMinor))
		case t.ClaimOddsMinor() < 1 || t.ClaimOddsMinor() > maxOddsMinor:
			return p.invalid("the odds of tier %q are %d; they must be 1 to %d", t.Name, t.ClaimOddsMinor(), int64(maxOddsMinor))
		}
	}
	if p.MaxCostMinor() == 0 {
		return p.invalid("the tiers' chances exceed 1 at every stake: raise odds_minor")
	}
	return nil
}

func (p *JackpotPool) invalid(format string, args ...any) error {
	return refuse(CodeInvalid, "jackpot %.32q: "+format, append([]any{p.ID}, args...)...)
}

func validPotName(name string) bool {
	return name != "" && len(name) <= maxPotNameBytes && strings.Trim(name, "abcdefghijklmnopqrstuvwxyz0123456789-_") == ""
}
