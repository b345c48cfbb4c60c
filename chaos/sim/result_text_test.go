package sim

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// shownViolations limits the violations that Result.String prints.
const shownViolations = 20

// String returns a report of the run, with one line per fault.
func (r *Result) String() string {
	var b strings.Builder
	fmt.Fprintf(&b, "seed %d: %s of virtual time, %d faults, %d acknowledged, %d refused, %d unknown, %d reads, longest gap %s\n",
		r.Seed, r.Virtual.Round(time.Second), len(r.Faults), r.Acknowledged, r.Refused, r.Unknown, r.Reads, r.LongestGap.Round(time.Millisecond))
	for _, f := range r.Faults {
		fmt.Fprintf(&b, "  %s\n", f)
	}
	if gaps := r.Gaps(Kill); len(gaps) > 0 {
		fmt.Fprintf(&b, "  kills: %d, longest gap %s in the median, %s at most\n",
			len(gaps), gaps[len(gaps)/2].Round(time.Millisecond), gaps[len(gaps)-1].Round(time.Millisecond))
	}
	if r.CasinoRounds > 0 {
		fmt.Fprintf(&b, "  casino: %d rounds, %d refunds\n", r.CasinoRounds, r.CasinoRefunds)
	}
	if r.Prizes != nil {
		fmt.Fprintf(&b, "  jackpots: %s\n", r.Prizes)
	}
	for i := range r.Restored {
		fmt.Fprintf(&b, "  restore %d: %v\n", i+1, r.Restored[i].Prizes)
	}
	if v := r.Verdict; v != nil {
		fmt.Fprintf(&b, "  verdict: ok %v, acknowledged %d, missing %d, duplicated %d, mismatched %d, conflicting %d, replayed %d, replay mismatch %d, other %d\n",
			v.OK, v.Acknowledged, v.Missing, v.Duplicated, v.Mismatched, v.ConflictingResults, v.Replayed, v.ReplayMismatch, v.Other)
	}
	for i, v := range r.Violations {
		if i == shownViolations {
			fmt.Fprintf(&b, "  and %d more\n", len(r.Violations)-i)
			break
		}
		fmt.Fprintf(&b, "  VIOLATION %s\n", v)
	}
	return b.String()
}

// Gaps returns, for each injected fault of the given kind, the longest time that a
// player waited for an acknowledgement. The result is in ascending order.
func (r *Result) Gaps(kind Kind) []time.Duration {
	var gaps []time.Duration
	for _, f := range r.Faults {
		if f.Fault.Kind == kind {
			gaps = append(gaps, f.Gap)
		}
	}
	slices.Sort(gaps)
	return gaps
}
