package consensus

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edgereel/edgereel/consensus/internal/strictraft"
)

// handedOver is a log's disk that writes when a test says so.
type handedOver struct {
	ticket atomic.Uint64
	writes chan error
}

func (h *handedOver) Ticket() uint64     { return h.ticket.Load() }
func (h *handedOver) Await(uint64) error { return <-h.writes }

// TestHeld_Persist: a snapshot stands only when the log has what it replaces.
func TestHeld_Persist(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m, _ := testMachine(t)
		disk := &handedOver{writes: make(chan error)}
		m.log = strictraft.NewLog(raft.NewInmemStore(), disk)
		close(m.complete)
		for _, fails := range []error{nil, errDisk} {
			snap, err := m.Snapshot()
			if err != nil {
				t.Fatal(err)
			}
			sink, err := raft.NewInmemSnapshotStore().Create(1, 5, 1, raft.Configuration{}, 1, nil)
			if err != nil {
				t.Fatal(err)
			}
			done := make(chan error, 1)
			go func() { done <- snap.Persist(sink) }()
			synctest.Wait()
			if len(done) != 0 {
				t.Error("persisted ahead of the log")
			}
			disk.writes <- fails
			if err := <-done; !errors.Is(err, fails) {
				t.Errorf("persisted with %v, the log with %v", err, fails)
			}
		}
	})
}

// TestHeld_NoTransfer: leadership is not handed over while answers are held,
// because the library's transfer waits for them and refuses entries meanwhile.
func TestHeld_NoTransfer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 71)
		c.fault = c.stalling
		leader := c.start()
		for i := range 3 {
			leader.must(openWallet(testWallet(i)))
		}
		c.slow(leader.name, 3*time.Second)
		out := make(chan error, 2)
		go func() {
			_, err := leader.submit(deposit(testWallet(0), "d0", 1))
			out <- err
		}()
		settle(100 * time.Millisecond)
		ctx, cancel := context.WithTimeout(context.Background(), time.Second)
		defer cancel()
		moved := make(chan error, 1)
		go func() { moved <- leader.group.GiveAway(ctx) }()
		settle(100 * time.Millisecond)
		go func() {
			_, err := leader.submit(deposit(testWallet(1), "d1", 1))
			out <- err
		}()
		if err := <-moved; !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("gave leadership away with an answer held: %v", err)
		}
		c.slow(leader.name, 0)
		for range 2 {
			if err := <-out; err != nil {
				t.Errorf("an operation beside it: %v", err)
			}
		}
		if !leader.group.Leads() {
			t.Error("leads no more")
		}
		c.agree()
	})
}
