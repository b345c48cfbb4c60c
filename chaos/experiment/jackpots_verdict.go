package experiment

import (
	"github.com/edgereel/edgereel/chaos/internal/prizes"
	"github.com/edgereel/edgereel/chaos/scenario"
)

// jackpotDoubts lists the reasons why a run of s must not pass. t is nil if nothing was counted.
func jackpotDoubts(s *scenario.Scenario, t *prizes.Tally) (found []doubt) {
	switch {
	case !s.Load.Jackpots:
		return nil
	case t == nil:
		return []doubt{{Aborted, "the jackpot prizes were not compared with the ledger"}}
	case len(t.Violations) > 0:
		found = append(found, doubt{MoneyBroken, t.Violations[0]})
	}
	gaps := t.Gaps(s.Load.Seamless)
	if t.Capped == 0 {
		gaps = append(gaps, "the capped jackpot never dropped")
	}
	if t.Simultaneous == 0 && s.Target.Shards > 1 {
		gaps = append(gaps, "no two shards had a jackpot winner at once")
	}
	for _, gap := range gaps {
		found = append(found, doubt{Aborted, gap + "; add players or make the run longer"})
	}
	return found
}
