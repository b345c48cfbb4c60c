package consensus

import (
	"context"
	"time"

	"github.com/edgereel/edgereel/internal/wait"
)

// verdictEvery is the pause between two polls of a stopped replica.
const verdictEvery = time.Second

// AwaitVerdict asks the voters about a difference that was not decided, until a majority of them
// agrees or ctx ends. It works on the replica that stopped with it. right says that the
// majority holds what this replica does; otherwise verdict is the decided difference.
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

// recall gives this replica's point at a place that may be long past. The trail is lost
// with a restart and soon overwritten; the journal keeps every place.
func (c *comparison) recall(at point) (point, bool) {
	if d := c.cfg.Undecided; d != nil && d.point().samePlace(at) {
		return d.point(), true
	}
	if own, reached := c.trail.at(at); reached == known {
		return own, true
	}
	record, err := c.group.cfg.Journal.Get(at.Seq)
	if err != nil || record.Epoch != at.Epoch {
		return point{}, false
	}
	return point{record.Epoch, record.Seq, record.Hash()}, true
}
