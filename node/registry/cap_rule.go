package registry

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/edgereel/edgereel/wallet"
)

// SwitchCaps gives all present and future capped tiers a cap rule, unless the cluster has a later
// one. No operation undoes it.
type SwitchCaps struct {
	// Rule is 3, or 0 for cap rule 2.
	Rule uint8 `json:"rule,omitempty"`
}

func (op *SwitchCaps) rulesNeeded() int {
	if op.Rule != 0 {
		return equalShareRules
	}
	return capRules
}

// CanSwitchCaps reports whether every voter of the registry can apply an operation.
func (s *State) CanSwitchCaps(op *SwitchCaps) bool { return s.rules >= op.rulesNeeded() }

// CapRule returns the rule of capped jackpot tiers. An upgraded cluster keeps its rule until
// [SwitchCaps], because the verifiers of its earlier release know no later one.
func (s *State) CapRule() uint8 {
	switch {
	case s.keepsFirstCaps || s.rules < capRules && (s.rules > firstRules || s.foundedEarlier()):
		return 1
	case s.keepsSecondCaps || s.rules == capRules:
		return wallet.CapRuleShard
	}
	return wallet.CapRuleEqualShares
}

// SetCapRule gives a pool the cluster's rule. One without a cap needs none.
func (s *State) SetCapRule(p *wallet.JackpotPool) {
	if rule := s.CapRule(); rule > 1 && p.HasCap() {
		p.CapRule = max(p.CapRule, rule)
	}
}

// AwardsSeveral reports whether an AwardPot may have more than one claim.
func (s *State) AwardsSeveral() bool { return s.rules >= capRules }

func needsCapRules(claims []wallet.JackpotClaim) bool {
	return len(claims) > 1 || len(claims) == 1 && claims[0].Capped != wallet.CappedClaim{}
}

// switchCaps revises the profiles that have an earlier rule. Their pots and tiers stay as they are.
func (e *editing) switchCaps(op *SwitchCaps) *Refusal {
	if op.Rule != 0 && op.Rule != wallet.CapRuleEqualShares {
		return invalid("there is no cap rule %d to switch to", op.Rule)
	}
	rule := max(e.CapRule(), cmp.Or(op.Rule, wallet.CapRuleShard))
	e.keepsFirstCaps, e.keepsSecondCaps = false, rule == wallet.CapRuleShard && e.rules >= equalShareRules
	var revised []*wallet.Operator
	for _, profile := range e.operators {
		if slices.ContainsFunc(profile.Jackpots(), func(p wallet.JackpotPool) bool { return p.HasCap() && p.CapRule < rule }) {
			next := profile.WithPools(e.SetCapRule)
			next.Meta = wallet.Meta{Actor: "registry", Reason: fmt.Sprint("the cluster has switched to cap rule ", rule)}
			next.Settings.Revision++
			next.Settings.ChangedAtMS = max(e.atMS, next.Settings.ChangedAtMS+1)
			revised = append(revised, next)
		}
	}
	e.setOperators(revised...)
	return nil
}
