package consensus

import (
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/wallet"
)

func TestEarlyClocks_AnchorCommitsInOneRoundTrip(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const rtt = 100 * time.Millisecond
		c, id := newCluster(t, 253), wallet.ID{1, 1}
		c.apart(rtt / 2)
		c.clocksTake = rtt
		c.start()
		c.wallet(id)
		var took []time.Duration
		c.rounds(8, id, func(lost string) {
			seq, often := c.agree().Seq, poll.Schedule{Limit: time.Minute, Interval: 5 * time.Millisecond}
			c.net.Isolate(lost)
			var next int
			often.Until(t, "an election", func() bool {
				next = slices.IndexFunc(c.names, func(name string) bool { return name != lost && c.nodes[name].group.isRaftLeader() })
				return next >= 0
			})
			took = append(took, often.Until(t, "the anchor", func() bool { return c.nodes[c.names[next]].group.Status().Head.Seq > seq }))
		}, c.net.Rejoin)
		// Not every election can take the shortcut, but without it none needs under two round trips.
		if slices.Min(took) > rtt*3/2 {
			t.Errorf("the anchors took %v at a round trip of %s", took, rtt)
		}
		c.agree()
	})
}

func TestEarlyClocks_DoubtfulReadingsAreRepeated(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newProposer(newCluster(t, 254).start().group, nil)
		for name, c := range map[string]struct {
			term      uint64
			age, skew time.Duration
			err       error
			used      bool
		}{
			"sound":           {term: 7, used: true},
			"of another term": {term: 6},
			"old":             {term: 7, age: 2 * earlyClocksLife},
			"apart":           {term: 7, skew: 2 * clockSlack},
			"failed":          {term: 7, err: errors.New("no response")},
		} {
			now := p.cfg.Now().UnixMilli()
			early, ms := &earlyClocks{term: c.term, arrived: make(chan readings, 1)}, []int64{now - 1, now + c.skew.Milliseconds()}
			early.arrived <- readings{ms: ms, at: time.Now().Add(-c.age), err: c.err}
			p.group.earlyClocks.Store(early)
			for _, used := range []bool{c.used, false} {
				if r := p.openingClocks(t.Context(), 7); r.err != nil || slices.Equal(r.ms, ms) != used {
					t.Errorf("%s: got %v and %v after the early readings %v", name, r.ms, r.err, ms)
				}
			}
		}
	})
}
