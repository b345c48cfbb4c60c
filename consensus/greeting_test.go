package consensus

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edgereel/edgereel/testkit/poll"
)

// noMarks is a store of marks that keeps none.
type noMarks struct{}

func (noMarks) Mark(string) ([]byte, bool)       { return nil, false }
func (noMarks) SetMarks(map[string][]byte) error { return nil }

// TestGuard_HearsWhoCameSecond: while a replica waits for answers, a voter that it has heard
// says hello, and then one that has just started. It asks again at once.
func TestGuard_HearsWhoCameSecond(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var came atomic.Bool
		fails := make(chan chan struct{})
		ask := func(ctx context.Context, node string, _ Hello) (Hello, error) {
			if node == "early" || came.Load() {
				return Hello{Node: node}, nil
			}
			now := make(chan struct{})
			select {
			case fails <- now:
				<-now
			case <-ctx.Done():
			}
			return Hello{}, errors.New("it is down")
		}
		store := raft.NewInmemStore()
		_, trans := raft.NewInmemTransport("x")
		r, err := StartRaft(RaftConfig{
			Node: "x", Voters: []string{"early", "late", "x"}, Timers: testTimers(),
			Logs: store, Stable: store, Snapshots: raft.NewInmemSnapshotStore(), Transport: trans,
			Guard: &GuardConfig{Life: Life{Folder: "x"}, Store: noMarks{}, Key: "x", Ask: ask},
		}, &raft.MockFSM{})
		if err != nil {
			t.Fatal(err)
		}
		defer (&lone{Replica: r, t: t}).stop()
		settle(10 * time.Second)
		now := <-fails
		came.Store(true)
		r.Hello(Hello{Node: "early"})
		r.Hello(Hello{Node: "late"})
		close(now)
		poll.Until(t, "it takes part", 200*time.Millisecond, r.transport.Guard.Open)
	})
}
