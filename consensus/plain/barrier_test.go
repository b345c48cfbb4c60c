package plain_test

import (
	"testing"
	"testing/synctest"
)

func TestBarrier_FailsOnADeposedLeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.say("one")
		old := w.leader("")
		w.net.Isolate(old.name)
		if old.group.Members().Barrier(t.Context()) == nil {
			t.Error("a leader that is cut off passed a barrier")
		}
		next := w.leader(old.name)
		must(t, next.group.Members().Barrier(t.Context()))
		if got := next.words.read(); len(got) != 1 {
			t.Errorf("after a barrier, the next leader has %q", got)
		}
	})
}
