package registry

import (
	"crypto/rand"
	"strings"

	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/wallet"
)

const (
	builtInReason = "came with the program"
	// builtInPrefix starts the ID of [BuiltIn]. Releases up to v0.5.0 did not use it.
	builtInPrefix = "built-in-"
)

// BuiltIn returns the operation with which a node records the games in its binary.
func BuiltIn(node string, releases []Release) Op {
	return Op{ID: builtInPrefix + rand.Text(), Person: nodePrefix + node, Reason: builtInReason, Found: &Found{Releases: releases}}
}

// SwitchDraws gives new seeds draw algorithm 2. No operation undoes it. Only releases before
// rules 9 submit it.
type SwitchDraws struct{}

// DrawAlgorithm returns the algorithm of new seeds. A cluster that ran v0.4.0 or older keeps
// algorithm 1 until rules 9 or [SwitchDraws].
func (s *State) DrawAlgorithm() gamelogic.Algorithm {
	if s.keepsFirstDraws || s.rules < pinRules && (s.rules > firstRules || s.foundedEarlier()) {
		return gamelogic.AlgorithmHMACChaCha20
	}
	return gamelogic.AlgorithmSeedsAndStep
}

// DrawsAreFinal reports whether no later operation can change [State.DrawAlgorithm].
func (s *State) DrawsAreFinal() bool { return s.rules >= pinRules && !s.keepsFirstDraws }

// foundedEarlier tells a cluster of v0.1.0 from a new one, which also starts with the first rules.
func (s *State) foundedEarlier() bool {
	for _, g := range s.Games() {
		for _, r := range g.Releases {
			if r.KeyID == "" && len(r.History) > 0 && r.History[0].Reason == builtInReason && !strings.HasPrefix(r.Attempt, builtInPrefix) {
				return true
			}
		}
	}
	return false
}

// activate raises the rules. Rules 5 end algorithm 1, as they do in v0.5.0.
func (e *editing) activate(rules int) {
	if rules >= drawRules {
		e.keepsFirstDraws = e.DrawAlgorithm() == gamelogic.AlgorithmHMACChaCha20
	}
	if rules >= capRules {
		e.keepsFirstCaps = e.CapRule() == 1
	}
	if rules >= equalShareRules {
		e.keepsSecondCaps = e.CapRule() == wallet.CapRuleShard
	}
	e.rules = max(e.rules, rules)
}

// switchAll ends draw algorithm 1 and cap rules 1 and 2. It follows the operation that raises the
// rules to switchRules, and has audit events of its own.
func (e *editing) switchAll() {
	changed := func(action, to string) {
		e.log = e.log.with(Event{AtMS: e.op.AtMS, Actor: e.op.Actor, Person: e.op.Person, Reason: e.op.Reason, Action: action, About: to, Outcome: OutcomeApplied})
	}
	if e.keepsFirstDraws {
		e.keepsFirstDraws = false
		changed(actionDrawsChanged, "2")
	}
	if e.CapRule() < wallet.CapRuleEqualShares {
		changed(actionCapsChanged, "3")
	}
	e.setCapRule(wallet.CapRuleEqualShares)
}
