package transport

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edgereel/edgereel/testkit/tier"
	"github.com/edgereel/edgereel/transport/raftnet"
	"github.com/edgereel/edgereel/transport/simnet"
	"github.com/edgereel/edgereel/transport/simnet/continents"
)

// raftLink is a leader "a" and a follower "b" with a node's timeouts, in virtual time.
type raftLink struct {
	*simCluster
	t    *testing.T
	a, b *Mesh
	// room is the follower's check for disk space.
	room func() error
}

func onRaftLink(t *testing.T, seed uint64, path simnet.Path, test func(*testing.T, *raftLink)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		l := &raftLink{t: t, simCluster: &simCluster{net: simnet.New(simnet.Config{Rand: rand.New(rand.NewPCG(seed, 2)), Default: path})}}
		t.Cleanup(func() { l.net.Close() })
		ca := newTestCA(t, "sim")
		open := func(name string) *Mesh {
			conn, err := l.net.ListenPacket(name, simPort)
			l.must(err)
			e := endpoint(t, EndpointConfig{PacketConn: conn, Credentials: ca.credentials(name, RoleNode), MeshIdleTimeout: 2 * time.Second, MeshKeepAlive: time.Second / 2})
			m, err := NewMesh(MeshConfig{Endpoint: e, Resolve: l.resolve})
			l.must(err)
			t.Cleanup(func() { m.Close() })
			run(t, e)
			return m
		}
		l.a, l.b = open("a"), open("b")
		test(t, l)
	})
}

func (l *raftLink) must(err error) {
	l.t.Helper()
	if err != nil {
		l.t.Fatal(err)
	}
}

// group returns a leader that has exchanged a heartbeat. The follower accepts only entries in
// order, and responds to a snapshot with its digest.
func (l *raftLink) group(id uint32) *raftnet.Transport {
	dir := l.t.TempDir()
	open := func(m *Mesh) *raftnet.Transport {
		tr := raftnet.New(raftnet.Config{
			Stream: m.RaftLayer(id), Timeout: 2 * time.Second, StallTimeout: 30 * time.Second, MaxInFlight: 4, Compress: true, SpoolDir: dir, Hooks: &raftnet.Hooks{SpoolRoom: l.room},
		})
		l.t.Cleanup(func() {
			tr.Close()
			if left, err := os.ReadDir(dir); err != nil || len(left) > 0 {
				l.t.Errorf("files are left: %v, %v", left, err)
			}
		})
		return tr
	}
	leader, follower := open(l.a), open(l.b)
	go func() {
		for last := uint64(0); ; {
			select {
			case <-l.t.Context().Done():
				return
			case rpc := <-follower.Consumer():
				if q, ok := rpc.Command.(*raft.AppendEntriesRequest); ok {
					rpc.Respond(&raft.AppendEntriesResponse{Success: q.PrevLogEntry == last}, nil)
					last += uint64(len(q.Entries))
					continue
				}
				digest := sha256.New()
				_, err := io.Copy(digest, rpc.Reader)
				rpc.Respond(&raft.InstallSnapshotResponse{RPCHeader: raft.RPCHeader{ID: digest.Sum(nil)}}, err)
			}
		}
	}()
	l.must(sendHeartbeat(leader))
	return leader
}

func sendHeartbeat(leader *raftnet.Transport) error {
	return leader.AppendEntries("b", "b", &raft.AppendEntriesRequest{Term: 1}, &raft.AppendEntriesResponse{})
}

// sendSnapshot sends random bytes, which do not compress.
func sendSnapshot(leader *raftnet.Transport, content byte, size int64) error {
	var got raft.InstallSnapshotResponse
	digest := sha256.New()
	err := leader.InstallSnapshot("b", "b", &raft.InstallSnapshotRequest{Term: 1, Size: size}, &got, io.TeeReader(rand.NewChaCha8([32]byte{content}), digest))
	if err == nil && !bytes.Equal(got.ID, digest.Sum(nil)) {
		panic("the follower installed other bytes")
	}
	return err
}

// sendSnapshots sends several groups' snapshots at once, and returns the p99 of heartbeats meanwhile.
func (l *raftLink) sendSnapshots(groups uint32, total int64) (took, heartbeatP99 time.Duration) {
	other, began, done := l.group(0), time.Now(), make(chan struct{})
	var sends sync.WaitGroup
	for id := range groups {
		leader := l.group(1 + id)
		sends.Go(func() {
			if err := sendSnapshot(leader, 0, total/int64(groups)); err != nil {
				l.t.Error(err)
			}
		})
	}
	go func() { sends.Wait(); close(done) }()
	for beats := []time.Duration{0}; ; {
		select {
		case sent := <-time.After(50 * time.Millisecond):
			if err := sendHeartbeat(other); err != nil {
				l.t.Errorf("heartbeat: %v", err)
			}
			beats = append(beats, time.Since(sent))
		case <-done:
			slices.Sort(beats)
			took, heartbeatP99 = time.Since(began), beats[len(beats)*99/100]
			ratio := float64(l.net.SentBytes("a", "b")) / float64(total)
			l.t.Logf("%d MB of %d shards: %.0f s, %.2f times the bytes, heartbeat p99 %d ms", total/1e6, groups, took.Seconds(), ratio, heartbeatP99.Milliseconds())
			if ratio > 1.5 {
				l.t.Error("want at most 1.5 times the bytes")
			}
			return took, heartbeatP99
		}
	}
}

func TestLong_ContinentsSnapshots(t *testing.T) {
	tier.Long(t)
	for _, groups := range []uint32{1, 4} {
		for seed := range uint64(3) {
			t.Run(fmt.Sprint(groups, "-shards-", seed+1), func(t *testing.T) {
				onRaftLink(t, seed+1, continents.Path(1, 2), func(t *testing.T, l *raftLink) {
					if took, _ := l.sendSnapshots(groups, 250e6); took > 3*time.Minute {
						t.Error("want at most three minutes")
					}
				})
			})
		}
	}
}

var thinLink = simnet.Path{Delay: 50 * time.Millisecond, BandwidthMbit: 2}

func TestRaftTransfer_LeavesRoomOnAThinLink(t *testing.T) {
	onRaftLink(t, 1, thinLink, func(t *testing.T, l *raftLink) {
		if took, p99 := l.sendSnapshots(4, 8e6); took > time.Minute || p99 > 850*time.Millisecond {
			t.Error("want half the bandwidth, and heartbeats within their timeout")
		}
		if dialed := l.a.cfg.Endpoint.Stats().Dialed; dialed > 5+8 {
			t.Errorf("%d connections for a link that one fills", dialed)
		}
		<-time.After(3 * laneIdle)
		if open := l.a.cfg.Endpoint.Stats().Open; open != 1 {
			t.Errorf("%d connections stay open, want only the first", open)
		}
	})
}

func TestRaftTransfer_SnapshotResumes(t *testing.T) {
	const size = 6e6
	interrupt := func(t *testing.T, l *raftLink) *raftnet.Transport {
		leader, cut := l.group(1), time.Now().Add(20*time.Second)
		time.AfterFunc(time.Until(cut), func() { l.net.Down("b") })
		if err := sendSnapshot(leader, 0, size); err == nil || time.Since(cut) > 4*time.Second {
			t.Fatalf("%s after the follower died: %v", time.Since(cut), err)
		}
		l.net.Up("b")
		return leader
	}
	onRaftLink(t, 1, thinLink, func(t *testing.T, l *raftLink) {
		leader := interrupt(t, l)
		l.must(sendSnapshot(leader, 0, size))
		l.must(sendSnapshot(leader, 0, size)) // as after a lost response
		if sent := l.net.SentBytes("a", "b"); sent > 1.4*size {
			t.Errorf("three attempts sent %d bytes", sent)
		}
	})
	onRaftLink(t, 1, thinLink, func(t *testing.T, l *raftLink) {
		leader := interrupt(t, l)
		if sendSnapshot(leader, 1, size) == nil {
			t.Fatal("the pieces of two different snapshots were installed together")
		}
		l.must(sendSnapshot(leader, 1, size))
	})
}

func TestRaftTransfer_FullDisk(t *testing.T) {
	onRaftLink(t, 1, thinLink, func(t *testing.T, l *raftLink) {
		l.room = func() error { return errors.New("the disk is full") }
		if err := sendSnapshot(l.group(1), 0, 20e6); err == nil || l.net.SentBytes("a", "b") > 2e6 {
			t.Errorf("got %v after %d bytes", err, l.net.SentBytes("a", "b"))
		}
	})
}

func TestRaftTransfer_SlowerThanEveryTimeout(t *testing.T) {
	tier.CI(t)
	onRaftLink(t, 1, thinLink, func(t *testing.T, l *raftLink) {
		leader, data := l.group(1), make([]byte, 9e6)
		_, _ = rand.NewChaCha8([32]byte{}).Read(data)
		began := time.Now()
		l.must(leader.AppendEntries("b", "b", &raft.AppendEntriesRequest{Term: 1, Entries: []*raft.Log{{Data: data}}}, &raft.AppendEntriesResponse{}))
		if time.Since(began) < 30*time.Second {
			t.Errorf("the request took only %s", time.Since(began))
		}
		l.must(sendSnapshot(leader, 0, 1e6))
	})
}

func TestRaftTransfer_PipelineFollowsTheLink(t *testing.T) {
	onRaftLink(t, 1, simnet.Path{Delay: time.Millisecond}, func(t *testing.T, l *raftLink) {
		p, err := l.group(1).AppendEntriesPipeline("b", "b")
		l.must(err)
		const requests, size = 200, 2000
		var index uint64
		replicate := func() (compressed bool) {
			before := l.net.SentBytes("a", "b")
			var responses sync.WaitGroup
			responses.Go(func() {
				for range requests {
					if f := <-p.Consumer(); f.Error() != nil || !f.Response().Success {
						t.Errorf("entry %d was lost or overtaken: %v", f.Request().PrevLogEntry+1, f.Error())
					}
				}
			})
			for range requests {
				_, err := p.AppendEntries(&raft.AppendEntriesRequest{Term: 1, PrevLogEntry: index, Entries: []*raft.Log{{Data: make([]byte, size)}}}, &raft.AppendEntriesResponse{})
				l.must(err)
				index++
				<-time.After(100 * time.Millisecond)
			}
			responses.Wait()
			return l.net.SentBytes("a", "b")-before < requests*size
		}
		for _, step := range []struct {
			delay       time.Duration
			connections int
		}{{time.Millisecond, 1}, {100 * time.Millisecond, 2}, {time.Millisecond, 1}} {
			l.net.SetLink("a", "b", simnet.Path{Delay: step.delay})
			replicate()
			if compressed, open := replicate(), l.a.cfg.Endpoint.Stats().Open; compressed != (step.connections > 1) || open != step.connections {
				t.Errorf("delay %s: compressed %t, %d connections", step.delay, compressed, open)
			}
		}
	})
}

// With one region lost, a shard commits nothing until its follower has the backlog.
func TestRaftTransfer_BacklogOvertakesSnapshots(t *testing.T) {
	onRaftLink(t, 1, thinLink, func(t *testing.T, l *raftLink) {
		leader, other, sent := l.group(1), l.group(2), make(chan error)
		go func() { sent <- sendSnapshot(other, 0, 6e6) }()
		began := <-time.After(2 * time.Second)
		err := leader.AppendEntries("b", "b", &raft.AppendEntriesRequest{Term: 1, Entries: []*raft.Log{{Data: make([]byte, 200e3)}}}, &raft.AppendEntriesResponse{})
		if took := time.Since(began); err != nil || took > 4*time.Second {
			t.Errorf("the entries took %s: %v", took, err)
		}
		l.must(<-sent)
	})
}

func TestRaftTransfer_SnapshotOutlivesItsFirstConnection(t *testing.T) {
	onRaftLink(t, 1, thinLink, func(t *testing.T, l *raftLink) {
		leader := l.group(1)
		conn, err := l.a.Conn(t.Context(), "b", ALPNRaft)
		l.must(err)
		time.AfterFunc(2*time.Second, func() { conn.Close(codeDone, "") })
		l.must(sendSnapshot(leader, 0, 1e6))
	})
}

func TestRaftTransfer_SnapshotNeedsNoExtraLane(t *testing.T) {
	onRaftLink(t, 1, continents.Path(1, 2), func(t *testing.T, l *raftLink) {
		var refused atomic.Int32
		l.a.cfg.Resolve = func(node string) (string, error) {
			if l.a.pool(node).conn(0) == nil {
				return l.resolve(node)
			}
			refused.Add(1)
			return "", errors.New("no further connection can be opened")
		}
		l.must(sendSnapshot(l.group(1), 0, 6e6))
		if refused.Load() == 0 {
			t.Error("the pool never tried to add a lane")
		}
	})
}
