package cli

import (
	"fmt"
	"io"
	"slices"

	"github.com/edgereel/edgereel/audit/verify"
)

// printCoverage prints what a partial run proved and did not prove, as rows of a table.
func printCoverage(table io.Writer, r *verify.Report) {
	if r.Partial || isPruned(r) {
		for _, c := range r.Coverage {
			label := fmt.Sprintf("shard %d", c.Shard)
			for _, line := range coverageLines(c) {
				fmt.Fprintf(table, "%s\t%s\n", label, line)
				label = ""
			}
		}
	}
	if r.CheckpointSaved {
		fmt.Fprintln(table, "checkpoint\tsaved")
	}
}

func printJackpotCoverage(table io.Writer, j *verify.Jackpots) {
	if j == nil {
		return
	}
	fmt.Fprintf(table, "jackpots\t%d pots, %d prizes, %d waiting claims; %d draws, %d repeated here\n", j.Pots, j.Wins, j.Waiting, j.Draws, j.Redrawn)
	for _, note := range j.Notes {
		fmt.Fprintf(table, "\t%s\n", note)
	}
}

func isPruned(r *verify.Report) bool {
	return slices.ContainsFunc(r.Coverage, func(c verify.Coverage) bool { return c.PrunedSeq != 0 })
}

func coverageLines(c verify.Coverage) (lines []string) {
	add := func(applies bool, format string, args ...any) {
		if applies {
			lines = append(lines, fmt.Sprintf(format, args...))
		}
	}
	last, lateStart, except := max(c.ToSeq, c.CheckpointSeq), c.FromSeq > max(c.CheckpointSeq, c.PrunedSeq)+1, ""
	for _, lost := range c.WrittenOff {
		if lost.ToSeq >= c.FromSeq {
			except = ", except what was written off"
		}
	}
	add(c.PrunedSeq != 0, "history begins at %s with sequence %d, after the chain hash %.16s; earlier operations were pruned", clockTime(c.BeginsMS), c.PrunedSeq+1, c.PrunedHash)
	add(c.CheckpointSeq != 0, "from the checkpoint: sequences up to %d; the chain hash there is unchanged, but they were not read again", c.CheckpointSeq)
	add(c.Recovered, "RESTORED or recovered since the checkpoint: operations after it may have been lost")
	add(c.FromSeq != 0, "checked: sequences %d to %d%s", c.FromSeq, c.ToSeq, except)
	add(lateStart, "not checked: sequences %d to %d", c.PrunedSeq+1, c.FromSeq-1)
	add(last < c.HeadSeq, "not checked: sequences %d to %d", last+1, c.HeadSeq)
	for _, lost := range c.WrittenOff {
		add(true, "not checked: sequences %d to %d, which were lost and written off", lost.FromSeq, lost.ToSeq)
	}
	add(lateStart || len(c.WrittenOff) > 0, "not proved: that hashes, balances, prices, approvals and transaction ids agree with the sequences that were skipped")
	add(c.PrunedSeq > c.CheckpointSeq, "taken as given: the opening balances; not checked: prices and approval rules that were last set in pruned history")
	add(c.StepsNotReplayed > 0, "not replayed: %d steps of sessions that were opened in or before the skipped sequences", c.StepsNotReplayed)
	add(c.SeedOrderUnknown > 0, "not known: whether %d sessions committed to their server seed in advance", c.SeedOrderUnknown)
	return lines
}
