package cli

import (
	"fmt"
	"io"
	"slices"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// gapReport is a range of old operations that a node cannot read.
type gapReport struct {
	Shard   uint32 `json:"shard"`
	FromSeq uint64 `json:"from_seq"`
	ToSeq   uint64 `json:"to_seq"`
	State   string `json:"state"` // missing, lost (the part of a missing range that no voter has) or written_off
}

func gapsOf(status *edgereelv1.ShardStatus) (gaps []gapReport) {
	add := func(state string, ranges []*edgereelv1.SequenceRange) {
		for _, r := range ranges {
			gaps = append(gaps, gapReport{status.GetShard(), r.GetFromSeq(), r.GetToSeq(), state})
		}
	}
	add("missing", status.GetMissing())
	add("lost", status.GetLost())
	add("written_off", status.GetWrittenOff())
	return gaps
}

// printGaps prints each lost or written-off range once, and missing ranges by node.
func (r *statusReport) printGaps(out io.Writer) {
	printed := map[string]bool{}
	for _, n := range r.Nodes {
		for _, gap := range n.Gaps {
			state := "missing on " + n.Node + ", which is fetching them"
			switch {
			case gap.State == "written_off":
				state = "written off"
			case slices.Contains(n.Gaps, gapReport{gap.Shard, gap.FromSeq, gap.ToSeq, "lost"}):
				state = "lost on every voter; run `edgereel doctor`"
			}
			if line := fmt.Sprintf("shard %d: sequences %d to %d are %s", gap.Shard, gap.FromSeq, gap.ToSeq, state); !printed[line] {
				printed[line] = true
				fmt.Fprintln(out, line)
			}
		}
	}
}
