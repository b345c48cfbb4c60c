package registry

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/edgereel/edgereel/wallet"
	"github.com/edgereel/edgereel/wallet/jackpot"
)

// SwitchCaps gives all present and future capped tiers a cap rule, unless the cluster has a later
// one. No operation undoes it. Only releases before rules 9 submit it.
type SwitchCaps struct {
	// Rule is 3, or 0 for cap rule 2.
	Rule uint8 `json:"rule,omitempty"`
}

// CapRule returns the rule of capped jackpot tiers. An upgraded cluster keeps its rule until
// rules 9 or [SwitchCaps].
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

func needsCapRules(claims []wallet.JackpotClaim) bool {
	return len(claims) > 1 || len(claims) == 1 && claims[0].Capped != wallet.CappedClaim{}
}

func (e *editing) switchCaps(op *SwitchCaps) *Refusal {
	if op.Rule != 0 && op.Rule != wallet.CapRuleEqualShares {
		return invalid("there is no cap rule %d to switch to", op.Rule)
	}
	e.setCapRule(max(e.CapRule(), cmp.Or(op.Rule, wallet.CapRuleShard)))
	return nil
}

// setCapRule revises the profiles that have an earlier rule. Their pots and tiers stay as they are.
func (e *editing) setCapRule(rule uint8) {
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
}

// SwitchMayLowerRTP reports whether rules 9 would make a pool count less of a round's cost. The RTP
// of every round that costs more then falls.
func (s *State) SwitchMayLowerRTP() bool {
	for _, profile := range s.operators {
		if slices.ContainsFunc(profile.Jackpots(), jackpot.LosesUnderEqualShares) {
			return true
		}
	}
	return false
}
