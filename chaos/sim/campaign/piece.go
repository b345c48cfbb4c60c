package campaign

import (
	"cmp"
	"fmt"
	"time"

	"github.com/edgereel/edgereel/chaos/sim/plan"
)

// Values of Piece.Stack, which selects how much of a node is simulated.
const (
	// Whole simulates complete nodes (package sim). Shards simulates only the Raft
	// groups (package shardsim).
	Whole  = "whole"
	Shards = "shards"
)

// Piece is one of the short simulations into which a campaign (a long simulation) is
// split.
type Piece struct {
	Stack   string        `json:"stack"`
	Seed    uint64        `json:"seed"`
	Virtual time.Duration `json:"virtual"`
	// Faults are the faults to inject. If Faults is nil, they are generated from the
	// seed. Plan is the path of the file that Faults was read from, if any.
	Faults []plan.Fault `json:"faults"`
	Plan   string       `json:"plan"`
	// Dir is the directory for the plan and the history. If empty, they are not saved.
	Dir string `json:"dir"`
}

// Check returns an error if p.Stack is unknown, or if that kind of simulation does not
// support one of p.Faults.
func (p Piece) Check() error {
	switch p.Stack {
	case Whole:
		cfg := wholeConfig(p)
		return cmp.Or(plan.Check(p.Faults, Whole, cfg.Cluster.Shards), cfg.CheckLosses())
	case Shards:
		return plan.Check(p.Faults, Shards, max(shardsConfig(p).Cluster.Shards, 1))
	default:
		return fmt.Errorf("unknown stack %q; valid stacks: %s, %s", p.Stack, Whole, Shards)
	}
}

// Again returns the command line that repeats the piece.
func (p Piece) Again() string {
	if p.Plan != "" {
		return "edgereel-chaos sim --faults " + p.Plan
	}
	return fmt.Sprintf("edgereel-chaos sim --stack %s --seed %d --virtual %s", p.Stack, p.Seed, p.Virtual)
}

// length returns the maximum virtual duration of one simulation. The duration is short
// enough to reproduce a failure quickly, and long enough that starting the cluster is
// a small part of the cost.
func length(stack string) time.Duration {
	if stack == Shards {
		return time.Hour
	}
	return 40 * time.Minute
}

// A shard simulation counts as short if its virtual duration is below this limit. See
// Piece.short.
const shortest = time.Minute

// short reports whether p is a brief shard simulation, which reorders Raft RPCs most
// of the time instead of injecting occasional faults.
func (p Piece) short() bool { return p.Stack == Shards && p.Virtual < shortest }

// Repeat calls Cut once for each of the given number of runs and returns all the
// pieces. The first run uses the given seed, and the others use seeds derived from it.
func Repeat(runs int, stack string, seed uint64, virtual time.Duration) []Piece {
	var pieces []Piece
	for n := range runs {
		pieces = append(pieces, Cut(stack, derive(seed, uint64(n)<<32), virtual)...)
	}
	return pieces
}

// Cut splits a campaign (a long simulation) into shorter simulations. The first piece
// uses the campaign's seed, so a campaign that needs no splitting runs with exactly
// the given seed.
func Cut(stack string, seed uint64, virtual time.Duration) []Piece {
	var pieces []Piece
	for n := uint64(0); virtual > 0; n++ {
		p := Piece{Stack: stack, Seed: derive(seed, n), Virtual: min(virtual, length(stack))}
		pieces = append(pieces, p)
		virtual -= p.Virtual
	}
	return pieces
}

// derive returns the seed of the n-th piece. Derived seeds are below 2^48, so that
// every JSON parser represents them exactly.
func derive(seed, n uint64) uint64 {
	if n == 0 {
		return seed
	}
	// The splitmix64 finalizer maps adjacent inputs to unrelated outputs.
	x := seed + n*0x9e3779b97f4a7c15
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return (x ^ x>>31) >> 16
}
