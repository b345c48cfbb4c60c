package health

import (
	"slices"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

type voter = *edgereelv1.VoterHealth

// Judge returns the verdict on a group that has the given voters.
func Judge(voters []*edgereelv1.VoterHealth) *edgereelv1.GroupHealth {
	verdict := &edgereelv1.GroupHealth{Voters: voters}
	for _, v := range voters {
		if tolerance(voters, func(other voter) bool { return other == v }) < 0 {
			verdict.NeededNodes = append(verdict.NeededNodes, v.GetNode())
		}
		// A voter whose region is unknown may be in any.
		inRegion := func(other voter) bool { return other.GetRegion() == v.GetRegion() || other.GetRegion() == "" }
		if tolerance(voters, inRegion) < 0 && !slices.Contains(verdict.GetNeededRegions(), v.GetRegion()) {
			verdict.NeededRegions = append(verdict.NeededRegions, v.GetRegion())
		}
	}
	verdict.FailureTolerance = uint32(max(tolerance(voters, func(voter) bool { return false }), 0))
	return verdict
}

// tolerance returns how many voters may fail in addition to the lost ones, or -1 if the rest cannot
// elect a leader. A group survives n failures if more than n candidates each have n spare votes.
func tolerance(voters []voter, lost func(voter) bool) int {
	left := slices.DeleteFunc(slices.Clone(voters), func(v voter) bool { return lost(v) || v.GetProblem() != "" })
	var spareVotes []int
	for _, candidate := range left {
		spare := -(len(voters)/2 + 1)
		for _, v := range left {
			if !slices.Contains(candidate.GetUnreached(), v.GetNode()) {
				spare++
			}
		}
		if !candidate.GetDraining() {
			spareVotes = append(spareVotes, spare)
		}
	}
	slices.SortFunc(spareVotes, func(a, b int) int { return b - a })
	n := 0
	for n < len(spareVotes) && spareVotes[n] >= n {
		n++
	}
	return n - 1
}
