package raftnet

import (
	"bytes"
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
)

// countedLayer counts the reads and writes of the streams that it dials. A pipe has no
// buffer, so each read matches one write of the peer.
type countedLayer struct {
	*layer
	transfers, largest atomic.Int64
}

type countedConn struct {
	net.Conn
	layer *countedLayer
}

func (l *countedLayer) Dial(target raft.ServerAddress, timeout time.Duration) (net.Conn, error) {
	conn, err := l.layer.Dial(target, timeout)
	return countedConn{conn, l}, err
}

func (l *countedLayer) count(n int, err error) (int, error) {
	l.transfers.Add(1)
	l.largest.Store(max(l.largest.Load(), int64(n)))
	return n, err
}

func (c countedConn) Read(p []byte) (int, error)  { return c.layer.count(c.Conn.Read(p)) }
func (c countedConn) Write(p []byte) (int, error) { return c.layer.count(c.Conn.Write(p)) }

const batchedGroups = 48

func openGroups(t *testing.T, shared raft.StreamLayer) (h *Heartbeats, groups []*Transport) {
	t.Helper()
	h = NewHeartbeats(shared, time.Second)
	t.Cleanup(func() { _ = h.Close() })
	for group := range uint32(batchedGroups) {
		tr := New(Config{Stream: newNetwork().layer("unused"), Heartbeats: h, Group: group})
		t.Cleanup(func() { _ = tr.Close() })
		tr.AcceptBatchedHeartbeats(func(q *raft.AppendEntriesRequest) *raft.AppendEntriesResponse {
			return &raft.AppendEntriesResponse{RPCHeader: q.RPCHeader, Term: q.Term, LastLog: 1<<40 + uint64(group), Success: true}
		})
		groups = append(groups, tr)
	}
	return h, groups
}

// round is the result of one heartbeat from each group.
type round struct {
	acknowledged, failed int64
	took                 time.Duration
}

const firstDue = 50 * time.Millisecond

func beatAll(t *testing.T, groups []*Transport, unwanted int) round {
	t.Helper()
	var beats sync.WaitGroup
	var acknowledged, failed atomic.Int64
	began := time.Now()
	for i, tr := range groups {
		beats.Go(func() {
			q := raft.AppendEntriesRequest{RPCHeader: raft.RPCHeader{ID: []byte("ap-southeast-1"), Addr: []byte("ap-southeast-1")}, Term: uint64(1000 + i)}
			if i == 7 {
				q.ID = []byte("another")
			}
			var a raft.AppendEntriesResponse
			switch sent, err := tr.BatchHeartbeat("b", began.Add(firstDue*time.Duration(1+i)), func() bool { return i != unwanted }, &q, &a); {
			case err != nil:
				failed.Add(1)
			case !sent:
			case !a.Success || a.Term != q.Term || a.LastLog != 1<<40+uint64(i) || !bytes.Equal(a.ID, q.ID):
				t.Errorf("group %d got the response %+v", i, a)
			default:
				acknowledged.Add(1)
			}
		})
	}
	beats.Wait()
	synctest.Wait()
	return round{acknowledged.Load(), failed.Load(), time.Since(began)}
}

func TestHeartbeats(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNetwork()
		counted := &countedLayer{layer: n.layer("a")}
		_, leaders := openGroups(t, counted)
		expect := func(when string, unwanted int, want round) {
			t.Helper()
			if got := beatAll(t, leaders, unwanted); got != want {
				t.Fatalf("%s: %+v, want %+v", when, got, want)
			}
		}
		redial := func(after time.Duration) {
			t.Helper()
			<-time.After(after + 2*redialPause)
			if got := beatAll(t, leaders[:1], -1); got != (round{}) {
				t.Fatalf("without a link: %+v", got)
			}
			expect("on a new link", -1, round{batchedGroups, 0, firstDue})
		}
		old := New(Config{Stream: n.layer("b")})
		expect("the peer knows no batches", -1, round{})
		expect("the peer has refused the stream", -1, round{})
		_ = old.Close()

		peer, _ := openGroups(t, n.layer("b"))
		redial(0)
		counted.transfers.Store(0)
		expect("all groups", -1, round{batchedGroups, 0, firstDue})
		if transfers, size := counted.transfers.Load(), counted.largest.Load(); transfers != 2 || size > 1100 {
			t.Errorf("%d messages of up to %d bytes, want a request and a response that each fit a packet", transfers, size)
		}
		expect("one leader is deposed", 3, round{batchedGroups - 1, 0, firstDue})
		redial(linkIdle)

		_ = peer.Close()
		expect("the peer has stopped", -1, round{0, 0, firstDue})
		_, followers := openGroups(t, n.layer("b"))
		redial(0)
		followers[1].AcceptBatchedHeartbeats(func(*raft.AppendEntriesRequest) *raft.AppendEntriesResponse { return nil })
		_ = followers[2].Close()
		expect("one group declines and one is closed", -1, round{batchedGroups - 2, 0, firstDue})

		followers[1].AcceptBatchedHeartbeats(func(*raft.AppendEntriesRequest) *raft.AppendEntriesResponse {
			<-t.Context().Done()
			return nil
		})
		expect("the peer is frozen", -1, round{0, batchedGroups, firstDue + time.Second})
	})
}

func TestHeartbeats_MalformedBatches(t *testing.T) {
	batch := make([]*pendingHeartbeat, maxBatch+1)
	for i := range batch {
		batch[i] = &pendingHeartbeat{}
	}
	tooMany, _ := encodeHeartbeats(nil, batch)
	responses, _ := encodeHeartbeatResponses(nil, make([]*raft.AppendEntriesResponse, 3))
	for name, frame := range map[string][]byte{"too many": tooMany, "wrong kind": responses, "truncated": {0, 0, 0, 2, kindHeartbeats, 1}} {
		if _, err := readHeartbeats(bytes.NewReader(frame)); err == nil {
			t.Errorf("%s: accepted", name)
		}
	}
	for count := range 5 {
		if _, err := readHeartbeatResponses(bytes.NewReader(responses), count); (err == nil) != (count == 3) {
			t.Errorf("3 responses to %d heartbeats: %v", count, err)
		}
	}
}
