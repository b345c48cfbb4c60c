package chaoscli

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"runtime/debug"
	"slices"
	"strings"
	"time"

	"github.com/edgereel/edgereel/chaos/experiment"
	"github.com/edgereel/edgereel/chaos/sim/campaign"
	"github.com/edgereel/edgereel/chaos/sim/plan"
)

// shownViolations limits the violations printed per simulation. JSON output has all of
// them.
const shownViolations = 10

// manyPieces is the number of simulations at which a batch counts as large. A large
// batch does not print a progress line for every simulation.
const manyPieces = 500

// simProgress prints the progress and the totals of a batch of simulations.
type simProgress struct {
	std    *streams
	pieces int
	ended  int
	asJSON bool
}

// simPiece is the JSON line for one simulation.
type simPiece struct {
	Stack        string            `json:"stack"`
	Seed         uint64            `json:"seed"`
	VirtualHours float64           `json:"virtual_hours"`
	Faults       map[plan.Kind]int `json:"faults"` // how many of each kind
	Acknowledged int               `json:"acknowledged"`
	Refused      int               `json:"refused"`
	Unknown      int               `json:"unknown"`
	Reads        int               `json:"reads"`
	Violations   []string          `json:"violations"`
	Error        string            `json:"error,omitempty"` // why the piece could not run
	Trace        string            `json:"trace"`
	CPUSeconds   float64           `json:"cpu_s"`
	Build        string            `json:"build"`
	Again        string            `json:"again"` // the command line that repeats it
}

// simTotal is the final JSON line, with the totals of all simulations.
type simTotal struct {
	Seed         uint64  `json:"seed"` // the seed of the first piece, from which the others are derived
	VirtualHours float64 `json:"virtual_hours"`
	Faults       int     `json:"faults"`
	FaultKinds   int     `json:"fault_kinds"`
	Acknowledged int     `json:"acknowledged"`
	Unknown      int     `json:"unknown"`
	Violations   int     `json:"violations"`    // number of invariant violations; 0 is a pass
	LeaderlessMS int64   `json:"leaderless_ms"` // shards stack only: the longest time without a leader while a quorum was connected
	CaughtUpMS   int64   `json:"caught_up_ms"`  // shards stack only: the longest time until all replicas converged after a fault
	Trace        string  `json:"trace"`         // hash of every message and chain; only a deterministic build repeats it
	CPUSeconds   float64 `json:"cpu_s"`
}

// done reports a finished simulation and, if it failed, the command that repeats it.
func (s *simProgress) done(r *campaign.Result) {
	s.ended++
	// In a large batch, print only every hundredth simulation and the failures.
	if s.pieces < manyPieces || s.ended%100 == 0 || !r.OK() {
		fmt.Fprintf(s.std.err, "%d/%d  %s seed %d: %.2f virtual hours, %d faults, %d acknowledged, %d unknown, %d violations, %.0f s of CPU time\n",
			s.ended, s.pieces, r.Piece.Stack, r.Piece.Seed, r.Virtual.Hours(), len(r.Made), r.Acknowledged, r.Unknown, len(r.Violations), r.Processor.Seconds())
	}
	if s.asJSON {
		kinds := map[plan.Kind]int{}
		for _, f := range r.Made {
			kinds[f.Kind]++
		}
		s.line(simPiece{
			Stack: r.Piece.Stack, Seed: r.Piece.Seed, VirtualHours: r.Virtual.Hours(), Faults: kinds,
			Acknowledged: r.Acknowledged, Refused: r.Refused, Unknown: r.Unknown, Reads: r.Reads,
			Violations: append([]string{}, r.Violations...), Error: r.Error, Trace: r.Trace, CPUSeconds: r.Processor.Seconds(),
			Build: build(), Again: r.Piece.Again(),
		})
	}
	if !r.OK() {
		s.failed(r)
	}
}

func (s *simProgress) failed(r *campaign.Result) {
	for i, v := range r.Violations {
		if i == shownViolations {
			fmt.Fprintf(s.std.err, "  and %d more\n", len(r.Violations)-i)
			break
		}
		fmt.Fprintf(s.std.err, "  VIOLATION %s\n", v)
	}
	if r.Error != "" {
		fmt.Fprintf(s.std.err, "  could not run: %s\n", r.Error)
	}
	fmt.Fprintf(s.std.err, "  seed %d, build %s; repeat with:\n    %s\n", r.Piece.Seed, build(), r.Piece.Again())
}

// conclude prints the totals and returns an error that carries the exit code.
func (s *simProgress) conclude(t *campaign.Total) error {
	if s.asJSON {
		s.line(simTotal{
			Seed: t.Seed, VirtualHours: t.Virtual.Hours(), Faults: t.Faults, FaultKinds: len(t.Kinds), Acknowledged: t.Acknowledged,
			Unknown: t.Unknown, Violations: t.Violations, LeaderlessMS: t.Leaderless.Milliseconds(), CaughtUpMS: t.CaughtUp.Milliseconds(), Trace: t.Trace(), CPUSeconds: t.Processor.Seconds(),
		})
	} else {
		var kinds []string
		for _, kind := range slices.Sorted(maps.Keys(t.Kinds)) {
			kinds = append(kinds, fmt.Sprintf("%s %d", kind, t.Kinds[kind]))
		}
		fmt.Fprintf(s.std.out, "seed %d: %.2f virtual hours in %.0f s of CPU time\n%d faults: %s\n%d operations acknowledged, %d refused, %d unknown; %d reads\n%d violations\n",
			t.Seed, t.Virtual.Hours(), t.Processor.Seconds(), t.Faults, strings.Join(kinds, ", "),
			t.Acknowledged, t.Refused, t.Unknown, t.Reads, t.Violations)
		if t.CaughtUp > 0 {
			fmt.Fprintf(s.std.out, "longest time without a leader while a quorum was connected: %s; longest catch-up after a fault: %s\n",
				t.Leaderless.Round(time.Millisecond), t.CaughtUp.Round(time.Millisecond))
		}
	}
	switch {
	case t.Violations > 0:
		return &failure{experiment.MoneyBroken.ExitCode(), nil}
	case t.Errors > 0:
		return &failure{exitFailed, errors.New("part of the simulation could not run; see above")}
	}
	return nil
}

func (s *simProgress) line(v any) {
	b, err := json.Marshal(v)
	if err != nil {
		panic(err) // these types always marshal
	}
	fmt.Fprintf(s.std.out, "%s\n", b)
}

// build returns the source revision and Go version of this binary.
func build() string {
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return "unknown"
	}
	revision, changed := "unknown", ""
	for _, s := range info.Settings {
		switch {
		case s.Key == "vcs.revision":
			revision = s.Value
		case s.Key == "vcs.modified" && s.Value == "true":
			changed = ", changed"
		}
	}
	return fmt.Sprintf("%s (%s%s)", revision, info.GoVersion, changed)
}
