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

// SwitchDraws gives new seeds draw algorithm 2. No operation undoes it.
type SwitchDraws struct{}

// DrawAlgorithm returns the algorithm of new seeds in the shards that have ledger version 8. A
// cluster that ran v0.4.0 or older keeps algorithm 1 until [SwitchDraws], because the verifiers of
// those releases reject any other.
func (s *State) DrawAlgorithm() gamelogic.Algorithm {
	if s.keepsFirstDraws || s.rules < pinRules && (s.rules > firstRules || s.foundedEarlier()) {
		return gamelogic.AlgorithmHMACChaCha20
	}
	return gamelogic.AlgorithmSeedsAndStep
}

// foundedEarlier tells a cluster of v0.1.0 from a new one, which also has the first rules until all
// its voters have started.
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
