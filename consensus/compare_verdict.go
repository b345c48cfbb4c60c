package consensus

import (
	"context"
	"time"

	"github.com/edgereel/edgereel/internal/wait"
)

// verdictEvery is how often a replica that stopped because of a suspected divergence
// asks the voters for their hashes.
const verdictEvery = time.Second

// AwaitVerdict polls the voters about an unresolved divergence until a majority agrees
// or ctx is done. Call it on the replica that stopped because of d. right is true if
// the majority has this replica's hash. Otherwise verdict describes the confirmed
// divergence.
func (g *Group) AwaitVerdict(ctx context.Context, d Difference) (verdict Difference, right bool, err error) {
	question := compareMessage{point: d.point(), Stopped: true}
	for wait.For(ctx, verdictEvery) {
		if hash, agree := g.comparison.poll(ctx, question).majority(); agree != nil {
			d.Majority, d.Agree = hash, agree
			return d, hash == d.Own, nil
		}
	}
	return d, false, ctx.Err() //nolint:wrapcheck // the caller's own context
}

// recall returns this replica's chain hash at a ledger position that may be old. The
// in-memory history is short and is lost on restart, so recall falls back to the
// journal.
func (c *comparison) recall(at point) (point, bool) {
	if d := c.cfg.Undecided; d != nil && d.point().samePlace(at) {
		return d.point(), true
	}
	if own, reached := c.hashes.at(at); reached == known {
		return own, true
	}
	record, err := c.group.cfg.Journal.Get(at.Seq)
	if err != nil || record.Epoch != at.Epoch {
		return point{}, false
	}
	return point{record.Epoch, record.Seq, record.Hash()}, true
}
