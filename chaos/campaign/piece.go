package campaign

import (
	"fmt"
	"time"

	"github.com/edgereel/edgereel/chaos/plan"
)

// Stacks that can be simulated.
const (
	// Whole is nodes with all they have (package sim), Shards the consensus
	// groups alone (package shardsim).
	Whole  = "whole"
	Shards = "shards"
)

// Piece is one simulation.
type Piece struct {
	Stack   string        `json:"stack"`
	Seed    uint64        `json:"seed"`
	Virtual time.Duration `json:"virtual"`
	// Faults replace those drawn from the seed; nil draws them. Plan is the file
	// they came from.
	Faults []plan.Fault `json:"faults"`
	Plan   string       `json:"plan"`
	// Dir takes plan and history; empty keeps neither.
	Dir string `json:"dir"`
}

// Check returns an error if the stack is unknown or cannot inject one of the faults.
func (p Piece) Check() error {
	switch p.Stack {
	case Whole:
		return plan.Check(p.Faults, Whole, wholeConfig(p).Cluster.Shards)
	case Shards:
		return plan.Check(p.Faults, Shards, max(shardsConfig(p).Cluster.Shards, 1))
	default:
		return fmt.Errorf("unknown stack %q; valid stacks: %s, %s", p.Stack, Whole, Shards)
	}
}

// Again is the command line that repeats the piece.
func (p Piece) Again() string {
	if p.Plan != "" {
		return "edgereel-chaos sim --faults " + p.Plan
	}
	return fmt.Sprintf("edgereel-chaos sim --stack %s --seed %d --virtual %s", p.Stack, p.Seed, p.Virtual)
}

// length is what a campaign is cut into: short enough that a failing piece is
// soon repeated, long enough that the start of a cluster hardly counts.
func length(stack string) time.Duration {
	if stack == Shards {
		return time.Hour
	}
	return 40 * time.Minute
}

// shortest is what a piece takes at least in which faults are as rare as they usually are.
const shortest = time.Minute

// short says that a piece is one in which calls overtake each other for most of the time.
func (p Piece) short() bool { return p.Stack == Shards && p.Virtual < shortest }

// Repeat makes as many campaigns of one length, the first with the seed itself.
func Repeat(runs int, stack string, seed uint64, virtual time.Duration) []Piece {
	var pieces []Piece
	for n := range runs {
		pieces = append(pieces, Cut(stack, derive(seed, uint64(n)<<32), virtual)...)
	}
	return pieces
}

// Cut makes pieces of a campaign. The first has the campaign's own seed, so that
// a short campaign is the same as a piece.
func Cut(stack string, seed uint64, virtual time.Duration) []Piece {
	var pieces []Piece
	for n := uint64(0); virtual > 0; n++ {
		p := Piece{Stack: stack, Seed: derive(seed, n), Virtual: min(virtual, length(stack))}
		pieces = append(pieces, p)
		virtual -= p.Virtual
	}
	return pieces
}

// derive gives the seed of the n-th piece. It stays below 2^48, which every
// reader of JSON keeps exact.
func derive(seed, n uint64) uint64 {
	if n == 0 {
		return seed
	}
	// The finalizer of splitmix64: neighbours have nothing in common.
	x := seed + n*0x9e3779b97f4a7c15
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return (x ^ x>>31) >> 16
}
