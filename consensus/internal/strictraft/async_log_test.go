package strictraft

import (
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/edgereel/edgereel/storage"
	"github.com/edgereel/edgereel/testkit/poll"
)

// slowDisk is the tickets of a log whose disk a test moves by hand.
type slowDisk struct {
	mu      sync.Mutex
	moved   sync.Cond
	handed  uint64
	durable uint64
	err     error
}

func newSlowDisk() *slowDisk {
	d := &slowDisk{}
	d.moved.L = &d.mu
	return d
}

func (d *slowDisk) Ticket() uint64 {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.handed
}

func (d *slowDisk) Await(ticket uint64) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	for d.durable < ticket && d.err == nil {
		d.moved.Wait()
	}
	return d.err
}

func (d *slowDisk) hand() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.handed++
}

// write brings the disk up to a ticket, or fails it.
func (d *slowDisk) write(ticket uint64, err error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.durable, d.err = max(d.durable, ticket), err
	d.moved.Broadcast()
}

// slowLog hands every batch to a slow disk.
type slowLog struct {
	raft.LogStore
	*slowDisk
}

func (l slowLog) StoreLogs(logs []*raft.Log) error {
	defer l.hand()
	return l.LogStore.StoreLogs(logs)
}

func (l slowLog) IsMonotonic() bool { return true }

// wire is a transport whose other end is the test.
type wire struct {
	raft.Transport
	raft.WithPreVote
	calls   chan raft.RPC
	answers chan raft.AppendFuture
	success bool
}

func (w *wire) Consumer() <-chan raft.RPC { return w.calls }

func (w *wire) AppendEntries(_ raft.ServerID, _ raft.ServerAddress, _ *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) error {
	resp.Success = w.success
	return nil
}

func (w *wire) RequestVote(_ raft.ServerID, _ raft.ServerAddress, args *raft.RequestVoteRequest, resp *raft.RequestVoteResponse) error {
	resp.Term = args.Term
	return nil
}

func (w *wire) InstallSnapshot(_ raft.ServerID, _ raft.ServerAddress, args *raft.InstallSnapshotRequest, resp *raft.InstallSnapshotResponse, _ io.Reader) error {
	resp.Term, resp.Success = args.Term, true
	return nil
}

func (w *wire) AppendEntriesPipeline(raft.ServerID, raft.ServerAddress) (raft.AppendPipeline, error) {
	return wirePipeline{w}, nil
}

type wirePipeline struct{ w *wire }

func (p wirePipeline) AppendEntries(args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) (raft.AppendFuture, error) {
	resp.Success = p.w.success
	return wireFuture{args, resp}, nil
}
func (p wirePipeline) Consumer() <-chan raft.AppendFuture { return p.w.answers }
func (p wirePipeline) Close() error                       { return nil }

type wireFuture struct {
	args *raft.AppendEntriesRequest
	resp *raft.AppendEntriesResponse
}

func (f wireFuture) Error() error                          { return nil }
func (f wireFuture) Start() time.Time                      { return time.Time{} }
func (f wireFuture) Request() *raft.AppendEntriesRequest   { return f.args }
func (f wireFuture) Response() *raft.AppendEntriesResponse { return f.resp }

func holding(t *testing.T) (*Transport, *wire, *slowDisk) {
	t.Helper()
	_, inmem := raft.NewInmemTransport("a")
	disk, w := newSlowDisk(), &wire{Transport: inmem, WithPreVote: inmem, calls: make(chan raft.RPC), answers: make(chan raft.AppendFuture, 8), success: true}
	log := &Log{LogStore: raft.NewInmemStore(), tickets: disk}
	h, err := New(Config{Node: "a", Transport: w, Logs: log, Log: log}, nil)
	if err != nil {
		t.Fatal(err)
	}
	leads := func(uint64) bool { return true }
	h.leads.Store(&leads)
	h.feeding.Go(h.receive)
	t.Cleanup(func() { _ = h.Close() })
	return h, w, disk
}

func entries(indexes ...uint64) *raft.AppendEntriesRequest {
	args := &raft.AppendEntriesRequest{Term: 3}
	for _, i := range indexes {
		args.Entries = append(args.Entries, &raft.Log{Index: i, Term: 3})
	}
	return args
}

// TestHeld_Follower: a follower's success to entries leaves once all that its
// log holds is on disk; a failure of the disk is an error; whatever
// acknowledges no entry is not held.
func TestHeld_Follower(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h, w, disk := holding(t)
		call := func(command any, success bool) chan raft.RPCResponse {
			out := make(chan raft.RPCResponse, 1)
			w.calls <- raft.RPC{Command: command, RespChan: out}
			rpc := <-h.Consumer()
			disk.hand()
			rpc.Respond(&raft.AppendEntriesResponse{Success: success}, nil)
			synctest.Wait()
			return out
		}
		first := call(entries(1), true)
		// It was handed over before: only the answer's own time counts.
		second := call(entries(1), true)
		if len(first)+len(second) != 0 {
			t.Error("acknowledged from memory")
		}
		for name, out := range map[string]chan raft.RPCResponse{
			"refusal": call(entries(5), false), "no entries": call(entries(), true), "vote": call(&raft.RequestVoteRequest{}, true),
		} {
			if len(out) != 1 {
				t.Errorf("%s is held", name)
			}
		}
		disk.write(1, nil)
		synctest.Wait()
		if len(first) != 1 || len(second) != 0 {
			t.Errorf("with one write on disk %d and %d are answered", len(first), len(second))
		}
		disk.write(2, nil)
		synctest.Wait()
		if res := <-second; res.Error != nil || !res.Response.(*raft.AppendEntriesResponse).Success {
			t.Errorf("answered %+v", res)
		}
		last := call(entries(2), true)
		disk.write(0, errDisk)
		if res := <-last; !errors.Is(res.Error, errDisk) || res.Response != nil {
			t.Errorf("a failed disk acknowledges %+v", res)
		}
		if err := h.log.StoreLog(&raft.Log{Index: 9}); !errors.Is(err, errDisk) {
			t.Errorf("a failed log takes more: %v", err)
		}
	})
}

// TestHeld_Leader: a leader hears of a success once its own log is as far as it
// was when the request left, not farther; what the voter has is known before.
func TestHeld_Leader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h, w, disk := holding(t)
		disk.hand()
		delivered := make(chan error, 1)
		send := func(args *raft.AppendEntriesRequest) {
			h.wg.Go(func() { delivered <- h.AppendEntries("b", "b", args, &raft.AppendEntriesResponse{}) })
			synctest.Wait()
		}
		send(entries(4, 5))
		disk.hand()
		if len(delivered) != 0 || h.Acknowledged("b", 3) != 5 || h.Acknowledged("b", 2) != 0 || h.Acknowledged("c", 3) != 0 {
			t.Errorf("%d delivered, acknowledged %d", len(delivered), h.Acknowledged("b", 3))
		}
		disk.write(1, nil)
		if err := <-delivered; err != nil {
			t.Error(err)
		}
		send(entries())
		if err := <-delivered; err != nil {
			t.Errorf("no entries: %v", err)
		}
		w.success = false
		send(entries(6))
		if err := <-delivered; err != nil || h.Acknowledged("b", 3) != 5 {
			t.Errorf("a refusal: %v, acknowledged %d", err, h.Acknowledged("b", 3))
		}
		w.success = true
		send(entries(6))
		disk.write(0, errDisk)
		if err := <-delivered; !errors.Is(err, errDisk) {
			t.Errorf("a failed disk: %v", err)
		}
	})
}

// TestHeld_Pipeline is the same for a pipeline, whose answers stay in order.
func TestHeld_Pipeline(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h, w, disk := holding(t)
		p, err := h.AppendEntriesPipeline("b", "b")
		if err != nil {
			t.Fatal(err)
		}
		for i := uint64(1); i <= 3; i++ {
			disk.hand()
			f, err := p.AppendEntries(entries(i), &raft.AppendEntriesResponse{})
			if err != nil {
				t.Fatal(err)
			}
			w.answers <- f
		}
		next := func() raft.AppendFuture {
			synctest.Wait()
			select {
			case f := <-p.Consumer():
				return f
			default:
				return nil
			}
		}
		if f := next(); f != nil {
			t.Errorf("delivered from memory: %+v", f.Request())
		}
		disk.write(1, nil)
		if f := next(); f == nil || f.Request().Entries[0].Index != 1 || !f.Response().Success {
			t.Errorf("first: %+v", f)
		}
		if f := next(); f != nil {
			t.Errorf("the second waits for its own write: %+v", f.Request())
		}
		if h.Acknowledged("b", 3) != 2 {
			t.Errorf("acknowledged %d", h.Acknowledged("b", 3))
		}
		disk.write(2, errDisk)
		if f := next(); f == nil || f.Response().Success {
			t.Errorf("answered after the disk failed: %+v", f)
		}
		if f := next(); f != nil {
			t.Errorf("the pipeline goes on after a refusal: %+v", f.Request())
		}
		if err := p.Close(); err != nil {
			t.Error(err)
		}
	})
}

// TestHeld_NoAnswers: no transport holds answers for the registry's log. Every write waits
// for the disk, and fails with it.
func TestHeld_NoAnswers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		disk := newSlowDisk()
		log := NewLog(slowLog{raft.NewInmemStore(), disk}, disk)
		written := make(chan error, 1)
		write := func(index uint64) {
			go func() { written <- log.StoreLog(&raft.Log{Index: index, Type: raft.LogCommand}) }()
			synctest.Wait()
			if len(written) != 0 {
				t.Errorf("entry %d counts before it is on disk", index)
			}
		}
		write(1)
		disk.write(1, nil)
		if err := <-written; err != nil {
			t.Error(err)
		}
		write(2)
		disk.write(0, errDisk)
		if err := <-written; !errors.Is(err, errDisk) {
			t.Errorf("a failed disk: %v", err)
		}
	})
}

// library is a member of a Raft group in memory whose log has a slow disk.
type library struct {
	*raft.Raft
	disk *slowDisk
	log  *Log
	held *Transport
}

func newLibrary(t *testing.T, name string, peers ...string) *library {
	t.Helper()
	l := &library{disk: newSlowDisk()}
	l.log = &Log{LogStore: slowLog{raft.NewInmemStore(), l.disk}, tickets: l.disk}
	rc := raft.DefaultConfig()
	rc.LocalID, rc.Logger = raft.ServerID(name), hclog.NewNullLogger()
	rc.HeartbeatTimeout, rc.ElectionTimeout, rc.LeaderLeaseTimeout = 300*time.Millisecond, 300*time.Millisecond, 200*time.Millisecond
	rc.MaxAppendEntries = MessageEntries
	_, transport := raft.NewInmemTransport(raft.ServerAddress(name))
	var servers raft.Configuration
	for _, p := range peers {
		servers.Servers = append(servers.Servers, raft.Server{ID: raft.ServerID(p), Address: raft.ServerAddress(p)})
	}
	stable, snaps := raft.NewInmemStore(), raft.NewInmemSnapshotStore()
	l.disk.write(1<<40, nil)
	if err := raft.BootstrapCluster(rc, l.log, stable, snaps, transport, servers); err != nil {
		t.Fatal(err)
	}
	var err error
	if l.held, err = New(Config{Node: name, Transport: transport, Logs: l.log, Log: l.log}, nil); err != nil {
		t.Fatal(err)
	}
	if l.Raft, err = raft.NewRaft(rc, &raft.MockFSM{}, l.log, stable, snaps, l.held); err != nil {
		t.Fatal(err)
	}
	l.held.Start(l.Raft, snaps)
	t.Cleanup(func() {
		l.disk.write(1<<62, nil)
		if err := l.Shutdown().Error(); err != nil {
			t.Error(err)
		}
	})
	return l
}

func connect(members ...*library) {
	for _, a := range members {
		for _, b := range members {
			inner := a.held.Transport.(*raft.InmemTransport)
			inner.Connect(b.held.LocalAddr(), b.held.Transport)
		}
	}
}

// stall makes the disk wait from now on.
func (d *slowDisk) stall() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.durable = d.handed
}

// TestHeld_OneVoter: where no answer stands for a leader's log, it is written
// before it counts. A learner's answer does not.
func TestHeld_OneVoter(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLibrary(t, "a", "a")
		poll.Until(t, "it leads", time.Minute, func() bool { return l.State() == raft.Leader })
		if err := l.AddNonvoter("learner", "learner", 0, time.Second).Error(); err != nil {
			t.Fatal(err)
		}
		settle(time.Second)
		l.disk.stall()
		future := l.Apply([]byte("x"), time.Second)
		answered := make(chan error, 1)
		go func() { answered <- future.Error() }()
		settle(10 * time.Second)
		if len(answered) != 0 || l.CommitIndex() >= l.disk.Ticket() {
			t.Errorf("committed %d from memory", l.CommitIndex())
		}
		l.disk.write(1<<40, nil)
		if err := <-answered; err != nil {
			t.Error(err)
		}
	})
}

// TestHeld_TwoToOneVoter: the change that leaves a leader alone is on its disk
// with all before it when it counts, or the group of one would commit what is
// only in memory.
func TestHeld_TwoToOneVoter(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, b := newLibrary(t, "a", "a", "b"), newLibrary(t, "b", "a", "b")
		connect(a, b)
		poll.Until(t, "one leads", time.Minute, func() bool { return a.State() == raft.Leader || b.State() == raft.Leader })
		settle(time.Second)
		if b.State() == raft.Leader {
			a, b = b, a
		}
		before := a.CommitIndex()
		a.disk.stall()
		entry := a.Apply([]byte("in memory"), time.Second)
		change := a.RemoveServer(raft.ServerID(b.held.LocalAddr()), 0, time.Second)
		settle(10 * time.Second)
		if a.CommitIndex() != before {
			t.Errorf("committed up to %d, on disk is %d", a.CommitIndex(), before)
		}
		a.disk.write(1<<40, nil)
		if err := errors.Join(entry.Error(), change.Error()); err != nil {
			t.Error(err)
		}
	})
}

// TestHeld_Overlaps: with two voters the entry reaches the follower while the
// leader's disk still works, and counts when both have it.
func TestHeld_Overlaps(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, b := newLibrary(t, "a", "a", "b"), newLibrary(t, "b", "a", "b")
		connect(a, b)
		poll.Until(t, "one leads", time.Minute, func() bool { return a.State() == raft.Leader || b.State() == raft.Leader })
		settle(time.Second)
		if b.State() == raft.Leader {
			a, b = b, a
		}
		for _, slow := range []*library{a, b} {
			before := a.CommitIndex()
			slow.disk.stall()
			future := a.Apply([]byte("x"), time.Second)
			settle(time.Second)
			if a.CommitIndex() != before || b.LastIndex() != before+1 || a.State() != raft.Leader {
				t.Errorf("committed %d, the follower has %d, the leader is %s", a.CommitIndex(), b.LastIndex(), a.State())
			}
			slow.disk.write(1<<40, nil)
			if err := future.Error(); err != nil {
				t.Error(err)
			}
		}
	})
}

func TestHeld_MonotonicDeclared(t *testing.T) {
	for _, below := range []raft.LogStore{slowLog{raft.NewInmemStore(), newSlowDisk()}, raft.NewInmemStore()} {
		var store raft.LogStore = &Log{LogStore: below}
		if m, ok := store.(raft.MonotonicLogStore); !ok || !m.IsMonotonic() {
			t.Errorf("the library keeps entries of a %T that a snapshot contradicts", below)
		}
	}
}

// write is one that the store is about to make: it waits for release, and done
// is closed when it is made.
type write struct{ release, done chan struct{} }

// TestHeld_Truncation: an older write that completes says nothing about what
// replaced its entries.
func TestHeld_Truncation(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		writes := make(chan write)
		var gated atomic.Bool
		store, err := storage.Open(storage.Config{
			Dir: filepath.Join(t.TempDir(), "n"), Cluster: "c", Node: "n", Log: storage.LogSegments, Now: time.Now,
			Commit: func(_ <-chan struct{}, commit func() error) error {
				if gated.Load() {
					w := write{make(chan struct{}), make(chan struct{})}
					writes <- w
					<-w.release
					defer close(w.done)
				}
				return commit()
			},
		})
		if err != nil {
			t.Fatal(err)
		}
		logs := store.Group(1)
		h := &Transport{log: &Log{LogStore: logs, tickets: logs}}
		batch := func(term, from, to uint64) {
			var b []*raft.Log
			for i := from; i <= to; i++ {
				b = append(b, &raft.Log{Index: i, Term: term, Data: fmt.Append(nil, term, i)})
			}
			if err := logs.StoreLogs(b); err != nil {
				t.Fatal(err)
			}
		}
		ack := func() chan raft.RPCResponse {
			out := make(chan raft.RPCResponse, 1)
			go func() {
				out <- h.hold(raft.RPCResponse{Response: &raft.AppendEntriesResponse{Success: true}})
			}()
			return out
		}
		batch(1, 1, 7)
		<-ack()
		gated.Store(true)
		batch(1, 8, 10)
		older := <-writes // the write of 8 to 10 is under way
		if err := logs.DeleteRange(8, 10); err != nil {
			t.Fatal(err)
		}
		batch(2, 8, 8)
		replaced := ack()
		synctest.Wait()
		close(older.release)
		<-older.done
		// Its completion is published before the next write begins.
		newer := <-writes
		synctest.Wait()
		if len(replaced) != 0 {
			t.Error("entry 8 of term 2 is acknowledged before it is on disk")
		}
		close(newer.release)
		if res := <-replaced; res.Error != nil {
			t.Error(res.Error)
		}
		gated.Store(false)
		if err := store.Close(); err != nil {
			t.Error(err)
		}
	})
}

// TestHeld_DiskFails: a leader whose log cannot be written steps down by
// itself, with its entries unknown, instead of waiting for answers for ever.
func TestHeld_DiskFails(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, b := newLibrary(t, "a", "a", "b"), newLibrary(t, "b", "a", "b")
		connect(a, b)
		poll.Until(t, "one leads", time.Minute, func() bool { return a.State() == raft.Leader || b.State() == raft.Leader })
		settle(time.Second)
		if b.State() == raft.Leader {
			a, b = b, a
		}
		a.disk.stall()
		future := a.Apply([]byte("x"), time.Second)
		settle(time.Second)
		a.disk.write(0, errDisk)
		poll.Until(t, "it steps down", time.Minute, func() bool { return a.State() != raft.Leader })
		if err := future.Error(); !errors.Is(err, raft.ErrLeadershipLost) {
			t.Errorf("answered %v", err)
		}
	})
}
