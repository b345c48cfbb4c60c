package registry

import (
	"maps"
	"slices"

	"github.com/edgereel/edgereel/wallet"
)

// SwitchCaps gives all present and future capped tiers cap rule 2. No operation undoes it.
type SwitchCaps struct{}

// CapRule returns the rule of capped jackpot tiers. A cluster that ran v0.5.0 or older keeps rule 1
// until [SwitchCaps], because the verifiers of those releases reject any other.
func (s *State) CapRule() uint8 {
	if s.keepsFirstCaps || s.rules < capRules && (s.rules > firstRules || s.foundedEarlier()) {
		return 1
	}
	return wallet.CapRuleShard
}

// SetCapRule gives a pool the cluster's rule. One without a cap needs none.
func (s *State) SetCapRule(p *wallet.JackpotPool) {
	if s.CapRule() == wallet.CapRuleShard && p.HasCap() {
		p.CapRule = wallet.CapRuleShard
	}
}

// AwardsSeveral reports whether an AwardPot may have more than one claim.
func (s *State) AwardsSeveral() bool { return s.rules >= capRules }

func needsCapRules(claims []wallet.JackpotClaim) bool {
	return len(claims) > 1 || len(claims) == 1 && claims[0].Capped != wallet.CappedClaim{}
}

// switchCaps revises the profiles that have cap rule 1. Their pots and terms stay as they are.
func (e *editing) switchCaps() {
	e.keepsFirstCaps, e.operators = false, maps.Clone(e.operators)
	for name, profile := range e.operators {
		if slices.ContainsFunc(profile.Jackpots(), func(p wallet.JackpotPool) bool { return p.HasCap() && p.CapRule == 0 }) {
			next := profile.WithPools(e.SetCapRule)
			next.Meta = wallet.Meta{Actor: "registry", Reason: "the cluster has switched to cap rule 2"}
			next.Settings.Revision++
			next.Settings.ChangedAtMS = max(e.atMS, next.Settings.ChangedAtMS+1)
			e.operators[name] = next
		}
	}
}
