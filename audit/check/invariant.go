package check

import (
	"maps"
	"slices"
	"strconv"
)

// Invariant is a property that must hold in every run, regardless of faults. Reports
// identify it by number.
type Invariant uint8

// These numbers appear in stored verdicts and must not change. The missing numbers are
// never used by a Problem:
//
//   - I9, no negative balance and no overflow: AddsUp reports the first, and wallet's
//     TestShard_Refusals checks the second.
//   - I11, a deposed leader serves no stale state: consensus's TestGroup_StaleLeader
//     checks it.
//   - I12, every shard resumes and every replica catches up after a fault: package
//     shardsim checks it.
//   - I13, each ledger entry is exported once: nothing checks it, because nodes export
//     no such events.
//   - I14, the checks find planted faults: TestVerdict_FindsPlanted and package
//     mutants check it.
const (
	Unnamed      Invariant = 0
	Linear       Invariant = 1
	AddsUp       Invariant = 2
	ExactlyOnce  Invariant = 3
	NothingLost  Invariant = 4
	NoInvention  Invariant = 5
	ZeroSum      Invariant = 6
	NoReroll     Invariant = 7
	EqualChains  Invariant = 8
	ReadsInOrder Invariant = 10
	WholeRounds  Invariant = 15
	TrueRefusals Invariant = 16
)

// invariants maps each invariant to its description and the checks that detect
// violations. The descriptions are also test case names in junit.xml.
var invariants = map[Invariant]struct {
	says   string
	checks []string
}{
	Linear:       {"each wallet is linearizable", []string{NotLinear}},
	AddsUp:       {"every amount adds up and no balance is negative", []string{Arithmetic}},
	ExactlyOnce:  {"each key is executed once and always answers the same", []string{Duplicated, Conflicting}},
	NothingLost:  {"what was acknowledged is in the ledger, as it was told", []string{Missing, Mismatched}},
	NoInvention:  {"nothing is in the ledger that nobody asked for", []string{Invented}},
	ZeroSum:      {"all accounts sum to zero on every replica", nil}, // replicas report their sums
	NoReroll:     {"every outcome comes out the same again", []string{ReplayMismatch}},
	EqualChains:  {"all replicas have the same chain", []string{Chain}},
	ReadsInOrder: {"no client reads back in time", []string{Order}},
	WholeRounds:  {"every round has its own number, module, evaluation and price", []string{Round}},
	TrueRefusals: {"no request is refused for a reason that the ledger contradicts", []string{FalseRefusal}},
}

// Invariants returns every invariant except the placeholder Unnamed, in numeric order.
func Invariants() []Invariant { return slices.Sorted(maps.Keys(invariants)) }

// String returns the invariant's name in reports, such as "I4".
func (i Invariant) String() string { return "I" + strconv.Itoa(int(i)) }

// Says returns the invariant's description, or "" for Unnamed.
func (i Invariant) Says() string { return invariants[i].says }

// Invariant returns the invariant that p violates.
func (p Problem) Invariant() Invariant {
	for i, about := range invariants {
		if slices.Contains(about.checks, p.Check) {
			return i
		}
	}
	return Unnamed
}
