package check

import "github.com/edgereel/edgereel/audit/history"

// Examined returns the number of operations that this package's checks examine for each invariant.
// The count of NoInvention is that of [Evidence.NoInventionSinceOpening], and [Evidence.Refusals]
// returns its own. settled must come from [Evidence.Settle].
func (e *Evidence) Examined(settled []*history.Record) map[Invariant]int {
	counts := map[Invariant]int{AddsUp: e.ledger.operations, WholeRounds: e.ledger.steps, NothingLost: e.Acknowledged()}
	for _, r := range settled {
		if r.Kind != history.KindOpenWallet {
			counts[Linear]++
		}
		if !r.Mutating() {
			counts[ReadsInOrder]++
		}
	}
	for at, facts := range e.ledger.facts {
		counts[ExactlyOnce] += len(facts)
		if at.class != classWallet && !facts[0].isUnrecorded() {
			counts[NoInvention] += len(facts)
		}
	}
	return counts
}
