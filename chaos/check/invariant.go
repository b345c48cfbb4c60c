package check

import (
	"maps"
	"slices"
	"strconv"
)

// Invariant is a property of every run, whatever its faults. Reports name it by its number.
type Invariant uint8

// The numbers are in stored verdicts and never change. No Problem has those in between:
//
//   - I9, no negative balance and no overflow: AddsUp reports the first, wallet's TestShard_Refusals checks the second.
//   - I11, a deposed leader answers nothing from its old state: consensus's TestGroup_StaleLeader checks it.
//   - I12, every shard goes on and every replica catches up after a fault: package shardsim checks it.
//   - I13, each ledger entry is exported once: nothing checks it, because a node sends out no such events.
//   - I14, the checks find planted faults: TestVerdict_FindsPlanted and package mutants check it.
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
)

// invariants says what each one means, and which checks find it broken.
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
}

// Invariants lists all but Unnamed, in order.
func Invariants() []Invariant { return slices.Sorted(maps.Keys(invariants)) }

// String is its name in reports, like "I4".
func (i Invariant) String() string { return "I" + strconv.Itoa(int(i)) }

// Says puts it in words, "" for Unnamed.
func (i Invariant) Says() string { return invariants[i].says }

// Invariant is the one that the problem breaks.
func (p Problem) Invariant() Invariant {
	for i, about := range invariants {
		if slices.Contains(about.checks, p.Check) {
			return i
		}
	}
	return Unnamed
}
