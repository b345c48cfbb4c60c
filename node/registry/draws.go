package registry

import "github.com/edgereel/edgereel/gamelogic"

// SwitchDraws gives new seeds draw algorithm 2. No operation undoes it.
type SwitchDraws struct{}

// DrawAlgorithm returns the algorithm of new seeds in the shards that have ledger version 8. A
// cluster that ran v0.2.0 to v0.4.0 keeps algorithm 1 until [SwitchDraws], because the verifiers of
// those releases reject any other. The first rules are those of a new cluster.
func (s *State) DrawAlgorithm() gamelogic.Algorithm {
	if s.keepsFirstDraws || firstRules < s.rules && s.rules < pinRules {
		return gamelogic.AlgorithmHMACChaCha20
	}
	return gamelogic.AlgorithmSeedsAndStep
}

// activate raises the rules. Rules 5 end algorithm 1, as they do in v0.5.0.
func (e *editing) activate(rules int) {
	if rules >= drawRules {
		e.keepsFirstDraws = e.DrawAlgorithm() == gamelogic.AlgorithmHMACChaCha20
	}
	e.rules = max(e.rules, rules)
}
