package strictraft

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edgereel/edgereel/testkit/poll"
)

// TestTransfer_NotToOneBehind: a voter whose disk does not keep up is not told to stand, and
// the leader goes on.
func TestTransfer_NotToOneBehind(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, b := newLibrary(t, "a", "a", "b"), newLibrary(t, "b", "a", "b")
		connect(a, b)
		poll.Until(t, "one leads", time.Minute, func() bool { return a.State() == raft.Leader || b.State() == raft.Leader })
		settle(time.Second)
		from, to := "a", "b"
		if b.State() == raft.Leader {
			a, b, from, to = b, a, to, from
		}
		term := a.CurrentTerm()
		b.disk.stall()
		entry := a.Apply([]byte("x"), time.Second)
		settle(10 * time.Millisecond)
		if err := a.held.Transfer(t.Context(), a.Raft, from, to); !errors.Is(err, errBehind) {
			t.Errorf("transferred with %v", err)
		}
		b.disk.write(1<<40, nil)
		if err := entry.Error(); err != nil || a.CurrentTerm() != term {
			t.Errorf("an entry beside it: %v, term %d, then %d", err, term, a.CurrentTerm())
		}
	})
}
