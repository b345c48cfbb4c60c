package strictraft

import (
	"errors"
	"io"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/testkit/poll"
)

// silentVoter is a transport whose voter may be gone. The mutex guards all.
type silentVoter struct {
	*raft.InmemTransport
	mu    sync.Mutex
	gone  bool
	calls int // other than heartbeats
}

var errGone = errors.New("nothing answers there")

func (v *silentVoter) answer(beat bool) error {
	v.mu.Lock()
	defer v.mu.Unlock()
	if !beat {
		v.calls++
	}
	if v.gone {
		return errGone
	}
	return nil
}

func (v *silentVoter) set(gone bool) {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.gone = gone
}

func (v *silentVoter) sent() int {
	v.mu.Lock()
	defer v.mu.Unlock()
	return v.calls
}

func (v *silentVoter) AppendEntries(_ raft.ServerID, _ raft.ServerAddress, args *raft.AppendEntriesRequest, _ *raft.AppendEntriesResponse) error {
	return v.answer(IsHeartbeat(args))
}

func (v *silentVoter) InstallSnapshot(raft.ServerID, raft.ServerAddress, *raft.InstallSnapshotRequest, *raft.InstallSnapshotResponse, io.Reader) error {
	return v.answer(false)
}

func TestTransport_SilentVoter(t *testing.T) {
	calls := map[string]func(*Transport) error{
		"entries": func(p *Transport) error {
			return p.AppendEntries("b", "b", &raft.AppendEntriesRequest{Term: 3, PrevLogEntry: 7}, &raft.AppendEntriesResponse{})
		},
		"snapshot": func(p *Transport) error {
			return p.InstallSnapshot("b", "b", &raft.InstallSnapshotRequest{Term: 3}, &raft.InstallSnapshotResponse{}, strings.NewReader(""))
		},
	}
	beat := func(p *Transport) error {
		return p.AppendEntries("b", "b", &raft.AppendEntriesRequest{Term: 3}, nil)
	}
	// ends lists what ends the waiting, and whether the call leaves then.
	ends := map[string]struct {
		end     func(*Transport, *silentVoter, *atomic.Bool) error
		success bool
	}{
		"heartbeat": {func(p *Transport, v *silentVoter, _ *atomic.Bool) error {
			v.set(false)
			return beat(p)
		}, true},
		"office lost": {func(_ *Transport, _ *silentVoter, leads *atomic.Bool) error { leads.Store(false); return nil }, false},
		"stopped":     {func(p *Transport, _ *silentVoter, _ *atomic.Bool) error { p.Stop(); return nil }, false},
		"closed":      {func(p *Transport, _ *silentVoter, _ *atomic.Bool) error { return p.Close() }, false},
	}
	for name, call := range calls {
		for reason, how := range ends {
			t.Run(name+"/"+reason, func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					_, inner := raft.NewInmemTransport("a")
					v := &silentVoter{InmemTransport: inner, gone: true}
					p, err := New(Config{Node: "a", Transport: v}, nil)
					if err != nil {
						t.Fatal(err)
					}
					var leads atomic.Bool
					leads.Store(true)
					office := func(term uint64) bool { return term == 3 && leads.Load() }
					p.leads.Store(&office)
					if err := call(p); !errors.Is(err, errGone) {
						t.Fatalf("the first call: %v", err)
					}
					if err := beat(p); !errors.Is(err, errGone) {
						t.Fatalf("heartbeats may not wait: %v", err)
					}
					done := make(chan error, 1)
					go func() { done <- call(p) }()
					<-time.After(time.Hour)
					if n := v.sent(); n != 1 {
						t.Fatalf("%d calls to a voter that is silent, want the first alone", n)
					}
					if err := how.end(p, v, &leads); err != nil {
						t.Fatal(err)
					}
					if err := <-done; (err == nil) != how.success {
						t.Errorf("the call ends with %v", err)
					}
					want := 1
					if how.success {
						want = 2
					}
					if n := v.sent(); n != want {
						t.Errorf("%d calls, want %d", n, want)
					}
				})
			})
		}
	}
}

// TestTransport_RemovedVoter: a voter that is down is taken out of the group. Nobody calls
// it any more.
func TestTransport_RemovedVoter(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		members := []*library{newLibrary(t, "a", "a", "b", "c"), newLibrary(t, "b", "a", "b", "c"), newLibrary(t, "c", "a", "b", "c")}
		connect(members...)
		var leader, gone *library
		poll.Until(t, "one leads", time.Minute, func() bool {
			for i, m := range members {
				if m.State() == raft.Leader {
					leader, gone = m, members[(i+1)%3]
				}
			}
			return leader != nil
		})
		settle(time.Second)
		for _, m := range members {
			m.held.Transport.(*raft.InmemTransport).Disconnect(gone.held.LocalAddr())
		}
		gone.held.Transport.(*raft.InmemTransport).DisconnectAll()
		if err := leader.Apply([]byte("x"), time.Second).Error(); err != nil {
			t.Fatal(err)
		}
		settle(5 * time.Second)
		if err := leader.RemoveServer(raft.ServerID(gone.held.LocalAddr()), 0, time.Second).Error(); err != nil {
			t.Fatal(err)
		}
		settle(5 * time.Second)
		calls := make(chan raft.Observation, 1)
		leader.RegisterObserver(raft.NewObserver(calls, false, func(o *raft.Observation) bool {
			_, failed := o.Data.(raft.FailedHeartbeatObservation)
			return failed
		}))
		settle(time.Minute)
		if len(calls) > 0 {
			t.Error("it is called for ever")
		}
	})
}

// Groups that started at different times send their heartbeats on the same ticks, and
// skip none.
func TestTransport_HeartbeatsLeaveTogether(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var replicas []*library
		for range 3 {
			a, b := newLibrary(t, "a", "a", "b"), newLibrary(t, "b", "a", "b")
			connect(a, b)
			replicas = append(replicas, a, b)
			settle(7 * time.Millisecond)
		}
		settle(5 * time.Second)
		for range 20 {
			tick := wait.LastTickWithin(wait.Tick)
			settle(time.Until(tick) + time.Millisecond)
			contacted := 0
			for _, r := range replicas {
				if r.State() == raft.Follower && !r.LastContact().Before(tick) {
					contacted++
				}
			}
			if contacted != 3 {
				t.Fatalf("%d of 3 followers got a heartbeat on the tick", contacted)
			}
		}
	})
}
