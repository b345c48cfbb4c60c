package check

import "github.com/edgereel/edgereel/chaos/history"

// Evidence joins a history with its ledger. Each idempotency key is looked up only
// once, because a one-hour run has a million. It is safe for concurrent reads.
type Evidence struct {
	records []history.Record
	ledger  *Ledger
	// Each distinct key has a number. present holds the numbers of the keys in the
	// ledger, indexed by their first fact, and absent holds the rest. key[i] is the
	// key number of record i, and facts[n] lists the ledger's facts for key number n.
	present map[*Fact]int32
	absent  map[key]int32
	key     []int32
	facts   [][]*Fact
}

// Compare joins records with ledger. Neither may be modified afterwards. If ledger is
// nil, only Settle is meaningful, and it leaves unknown outcomes unresolved.
func Compare(records []history.Record, ledger *Ledger) *Evidence {
	e := &Evidence{records: records, ledger: ledger, present: map[*Fact]int32{}, absent: map[key]int32{}, key: make([]int32, len(records))}
	for i := range records {
		e.key[i] = e.number(keyOf(&records[i]))
	}
	return e
}

// number returns the number of k, and assigns one if k is new.
func (e *Evidence) number(k key) int32 {
	var facts []*Fact
	if e.ledger != nil {
		facts = e.ledger.facts[k]
	}
	next := int32(len(e.facts))
	if len(facts) == 0 {
		if n, known := e.absent[k]; known {
			return n
		}
		e.absent[k] = next
	} else {
		if n, known := e.present[facts[0]]; known {
			return n
		}
		e.present[facts[0]] = next
	}
	e.facts = append(e.facts, facts)
	return next
}

// mayHaveTakenEffect reports for each key number whether some attempt was acknowledged
// or had an unknown outcome.
func (e *Evidence) mayHaveTakenEffect() []bool {
	keys := make([]bool, len(e.facts))
	for i := range e.records {
		if effect := e.records[i].Effect; effect == history.Applied || effect == history.Unknown {
			keys[e.key[i]] = true
		}
	}
	return keys
}
