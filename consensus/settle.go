package consensus

import (
	"context"
	"time"
)

// Times of settling a difference.
const (
	settleEvery = time.Second
	// goneOnAfter is how long another voter must lead to show that the shard has gone on.
	// Its followers compare with it, so a leader without an agreeing majority stops sooner.
	goneOnAfter = 5 * decideTime
)

// Settle asks the voters about a difference that was not decided, until a majority of them
// agrees or ctx ends. It works on the replica that stopped with it. right says that the
// majority holds what this replica does; otherwise verdict is the decided difference.
func (g *Group) Settle(ctx context.Context, d Difference) (verdict Difference, right bool, err error) {
	question := compareMessage{point: d.point(), Stopped: true}
	for leaderless := time.Now(); pause(ctx, settleEvery); {
		votes := g.comparison.poll(ctx, question)
		if hash, agree := votes.majority(); agree != nil {
			d.Majority, d.Agree = hash, agree
			return d, hash == d.Own, nil
		}
		// Voters that have gone on forget the place.
		if votes.leader == "" {
			leaderless = time.Now()
		} else if time.Since(leaderless) > goneOnAfter {
			d.Agree = []string{votes.leader}
			return d, false, nil
		}
	}
	return d, false, ctx.Err() //nolint:wrapcheck // the caller's own context
}
