package check

import "github.com/edgereel/edgereel/audit/history"

// Evidence matches the clients' history records with the ledger's operations by
// idempotency key. The matching is computed once for all checks, because it is slow
// for the million keys of a one-hour run. An Evidence is safe for concurrent reads.
type Evidence struct {
	records []history.Record
	ledger  *Ledger
	// Each distinct idempotency key is assigned a number:
	//   - present finds the number of a key that is in the ledger, given the first
	//     journaled operation with that key;
	//   - absent finds the number of a key that is not in the ledger;
	//   - key[i] is the number of the key of records[i];
	//   - facts[n] lists the journaled operations whose key has the number n.
	present map[*Fact]int32
	absent  map[key]int32
	key     []int32
	facts   [][]*Fact
}

// Compare matches the history records with the ledger's operations. Neither argument
// may be modified afterwards. If the ledger is nil, call no method other than Settle,
// which then leaves unknown outcomes unresolved.
func Compare(records []history.Record, ledger *Ledger) *Evidence {
	e := &Evidence{records: records, ledger: ledger, present: map[*Fact]int32{}, absent: map[key]int32{}, key: make([]int32, len(records))}
	for i := range records {
		e.key[i] = e.number(keyOf(&records[i]))
	}
	return e
}

// number returns the index of the idempotency key k in e.facts, and assigns the next
// index if k is new.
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

// mayHaveTakenEffect reports for each idempotency key whether some attempt was
// acknowledged or had an unknown outcome. The result is indexed like e.facts.
func (e *Evidence) mayHaveTakenEffect() []bool {
	keys := make([]bool, len(e.facts))
	for i := range e.records {
		if effect := e.records[i].Effect; effect == history.Applied || effect == history.Unknown {
			keys[e.key[i]] = true
		}
	}
	return keys
}
