// Package check verifies client histories against shard journals. It checks that every
// acknowledged operation was applied exactly once, in an order consistent with what
// each client saw, and that the journal's hash chain is intact. The tests plant each
// kind of violation to show that it is detected.
//
// The package performs no I/O and runs no games. Package verify fetches the journals
// and replays the outcomes.
//
// An operation with an unknown outcome may have taken effect at any time after its
// call, or never. If a journal is available, it decides. Otherwise the checks accept
// both possibilities.
//
// # Concurrency
//
// The types are not safe for concurrent use unless documented otherwise. Linearizable
// checks several wallets in parallel internally.
package check

import "fmt"

// Values of Problem.Check.
const (
	Missing     = "missing"
	Duplicated  = "duplicated"
	Mismatched  = "mismatched"
	Conflicting = "conflicting_results"
	Invented    = "invented"
	Order       = "order"
	NotLinear   = "not_linearizable"
	Chain       = "chain"
	Arithmetic  = "arithmetic"
	Round       = "round"
	// ReplayMismatch means that replaying a game step gave a different outcome from
	// the journaled one. Package verify reports it, because this package runs no
	// games.
	ReplayMismatch = "replay_mismatch"
	// Untold means that a replica did not provide the data that a check needs. It does
	// not show that the ledger is wrong.
	Untold = "untold"
	// WrittenOff means that a part of the journal was lost and written off, so it cannot
	// be verified. Like Untold, it does not show that the ledger is wrong.
	WrittenOff = "written_off"
)

// Problem is one violation found by a check.
type Problem struct {
	Check  string `json:"check"`
	Wallet string `json:"wallet,omitempty"`
	Key    string `json:"key,omitempty"`
	Shard  uint32 `json:"shard"`
	Seq    uint64 `json:"shard_seq,omitempty"`
	Detail string `json:"detail"`
}

func (p Problem) String() string {
	text := p.Check
	if p.Wallet != "" {
		text += " wallet " + p.Wallet
	}
	if p.Key != "" {
		text += " key " + p.Key
	}
	if p.Seq != 0 {
		text += fmt.Sprintf(" shard %d at %d", p.Shard, p.Seq)
	}
	return text + ": " + p.Detail
}

// Count returns the number of problems reported by the given check.
func Count(problems []Problem, check string) int {
	n := 0
	for _, p := range problems {
		if p.Check == check {
			n++
		}
	}
	return n
}
