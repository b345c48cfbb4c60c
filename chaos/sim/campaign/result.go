package campaign

import (
	"crypto/sha256"
	"encoding/hex"
	"time"

	"github.com/edgereel/edgereel/chaos/sim/plan"
)

// Result is the outcome of one piece.
type Result struct {
	Piece   Piece
	Virtual time.Duration
	// Made lists the injected faults in order.
	Made []plan.Fault
	// Acknowledged, Refused and Unknown count write operations; retries of an
	// operation count once. Reads counts acknowledged reads.
	Acknowledged, Refused, Unknown, Reads int
	// Leaderless is the longest time that a shard had no leader while a quorum was
	// connected. CaughtUp is the longest time that replicas took to converge after a
	// fault. These fields are zero unless Piece.Stack is Shards.
	Leaderless, CaughtUp time.Duration
	// Trace is a hash of the execution (see package trace).
	Trace string
	// Violations describes every invariant violation that was found.
	Violations []string
	// Error is set if the piece could not run. The result then proves nothing.
	Error string
	// Processor is the CPU time that the piece used.
	Processor time.Duration
}

// OK reports whether the piece ran and found no violation.
func (r *Result) OK() bool { return r.Error == "" && len(r.Violations) == 0 }

// Total sums the results of a campaign.
type Total struct {
	Seed    uint64
	Pieces  []*Result
	Virtual time.Duration
	Faults  int
	Kinds   map[plan.Kind]int

	Acknowledged, Refused, Unknown, Reads int

	// The largest Result.Leaderless and the largest Result.CaughtUp of all
	// simulations.
	Leaderless, CaughtUp time.Duration

	Violations int
	// Errors counts the pieces that could not run.
	Errors    int
	Processor time.Duration
}

// add adds the result of a piece to the totals.
func (t *Total) add(r *Result) {
	t.Pieces = append(t.Pieces, r)
	t.Virtual += r.Virtual
	t.Faults += len(r.Made)
	for _, f := range r.Made {
		t.Kinds[f.Kind]++
	}
	t.Acknowledged += r.Acknowledged
	t.Refused += r.Refused
	t.Unknown += r.Unknown
	t.Reads += r.Reads
	t.Leaderless = max(t.Leaderless, r.Leaderless)
	t.CaughtUp = max(t.CaughtUp, r.CaughtUp)
	t.Violations += len(r.Violations)
	if r.Error != "" {
		t.Errors++
	}
	t.Processor += r.Processor
}

// Trace combines the execution hashes (Result.Trace) of all simulations, in order,
// into one hash.
func (t *Total) Trace() string {
	sum := sha256.New()
	for _, r := range t.Pieces {
		_, _ = sum.Write([]byte(r.Trace + "\n")) // hash writes never fail
	}
	return hex.EncodeToString(sum.Sum(nil))
}
