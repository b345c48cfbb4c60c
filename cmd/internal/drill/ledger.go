package drill

import (
	"context"
	"fmt"
	"math/rand/v2"

	"github.com/edgereel/edgereel/audit/check"
	"github.com/edgereel/edgereel/audit/verify"
)

// A drill replays the sessions that begin in this many ranges of each shard's journal.
const (
	sampleRanges       = 8
	sampleRangeRecords = 4096
)

func (d *Drill) checkLedger(ctx context.Context) (string, error) {
	heads := map[uint32]uint64{}
	ranges := map[uint32]verify.Range{}
	var records uint64
	for _, s := range d.Report.Restored.Shards {
		heads[s.Shard] = s.ShardSeq
		records += s.ShardSeq - max(s.OmittedSeq, s.PrunedSeq)
		if ranges[s.Shard] = (verify.Range{}); s.OmittedSeq > 0 {
			ranges[s.Shard] = verify.Range{FromSeq: s.OmittedSeq + 1}
		}
	}
	report, err := verify.Ledger(ctx, verify.Config{
		Client: d.scratch.client, Nodes: []string{scratchName}, Token: d.scratch.token, Heads: heads, SkipReplay: true,
		Ranges: ranges, TempDir: d.dir, Progress: d.cfg.Restore.Progress,
	})
	if err != nil {
		return "", err
	}
	d.writtenOff, d.prunedSeq = map[uint32][]verify.Range{}, map[uint32]uint64{}
	for _, c := range report.Coverage {
		d.writtenOff[c.Shard], d.prunedSeq[c.Shard] = c.WrittenOff, c.PrunedSeq
	}
	detail := fmt.Sprintf("the hash chains of %d operations are intact, and all accounts sum to zero", records)
	for _, problem := range report.Found {
		if problem.Check != check.WrittenOff {
			return "", fmt.Errorf("%w: %s (%d findings in all)", errLedger, problem, len(report.Found))
		}
		detail += "; not checked: " + problem.Detail
	}
	for _, s := range report.Shards {
		if s.SumMinor != 0 || !s.HashEqual {
			return "", fmt.Errorf("%w: the accounts of shard %d sum to %d, or its journal does not match its state", errLedger, s.Shard, s.SumMinor)
		}
	}
	return detail, nil
}

// replayRounds evaluates sampled steps again, which needs their modules and seed keys.
func (d *Drill) replayRounds(ctx context.Context) (string, error) {
	node, err := d.scratch.client.Node(scratchName, d.scratch.token)
	if err != nil {
		return "", err
	}
	var steps uint64
	for _, s := range d.Report.Restored.Shards {
		absentSeq := max(s.OmittedSeq, s.PrunedSeq, d.prunedSeq[s.Shard])
		for _, sample := range samples(s.ShardSeq - absentSeq) {
			sample.FromSeq, sample.ToSeq = sample.FromSeq+absentSeq, sample.ToSeq+absentSeq
			for _, lost := range d.writtenOff[s.Shard] {
				if lost.FromSeq <= sample.ToSeq {
					sample.FromSeq = max(sample.FromSeq, lost.ToSeq+1)
				}
			}
			if sample.FromSeq > sample.ToSeq {
				continue
			}
			res, err := node.ReplayRange(ctx, s.Shard, sample.FromSeq, sample.ToSeq, nil)
			if err != nil {
				return "", err
			}
			if wrong := res.GetMismatches(); len(wrong) > 0 {
				return "", fmt.Errorf("%w: shard %d, sequence %d: %s", errReplayMismatch, s.Shard, wrong[0].GetShardSeq(), wrong[0].GetDetail())
			}
			steps += res.GetReplayed()
		}
	}
	if steps == 0 {
		return "", skipped("the sampled operations include no game step")
	}
	return fmt.Sprintf("%d sampled steps give their recorded outcomes", steps), nil
}

// samples divides a journal into equal parts and returns a random range in each, except
// that the last range is the journal's end.
func samples(lastSeq uint64) (ranges []verify.Range) {
	part := lastSeq / sampleRanges
	if part <= sampleRangeRecords {
		return []verify.Range{{FromSeq: 1, ToSeq: lastSeq}}
	}
	for i := range uint64(sampleRanges - 1) {
		before := i*part + rand.N(part-sampleRangeRecords+1) //nolint:gosec // no secret
		ranges = append(ranges, verify.Range{FromSeq: before + 1, ToSeq: before + sampleRangeRecords})
	}
	return append(ranges, verify.Range{FromSeq: lastSeq - sampleRangeRecords + 1, ToSeq: lastSeq})
}
