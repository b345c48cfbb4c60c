package consensus

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/wallet"
)

func TestConfirmHead(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, leader, followers := differing(t, 41, func(_ string, f []string) map[string]string { return map[string]string{f[0]: "respelt-1"} })
		confirm := func(n *simNode) (uint64, error) {
			ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second)
			defer cancel()
			return n.group.ConfirmHead(ctx)
		}
		head := func(n *simNode) (seq uint64) {
			n.group.View(func(s *wallet.Shard) { seq = s.Head().Seq })
			return seq
		}
		diverged := c.nodes[followers[0]]
		poll.Until(t, "the follower applies the changed deposit", time.Second, func() bool { return head(diverged) == head(leader) })
		if seq, err := confirm(diverged); err == nil {
			t.Errorf("a diverged replica confirmed sequence %d", seq)
		}
		if seq, err := confirm(leader); err != nil || seq != head(leader) {
			t.Errorf("the leader confirmed %d, want %d: %v", seq, head(leader), err)
		}
		c.isolate(followers[1])
		if seq, err := confirm(c.nodes[followers[1]]); err == nil {
			t.Errorf("an isolated replica confirmed sequence %d", seq)
		}
	})
}
