package links

import (
	"io"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edgereel/edgereel/transport/raftnet"
)

const (
	// warnEvery is how long failures are counted, and the pause between warnings about one peer.
	warnEvery = 5 * time.Minute
	// warnAfterFailures is more than a peer's death or restart causes in one group, because a
	// leader waits for a successful heartbeat after each failure.
	warnAfterFailures = 3
)

// Replication observes what this node's Raft leaders send. It is safe for concurrent use.
type Replication struct {
	// Up reports whether a node is running.
	Up  func(node string) bool
	Log *slog.Logger

	// snapshots maps a follower to the *snapshotReader that is being sent to it.
	snapshots sync.Map

	mu       sync.Mutex
	since    time.Time
	failures map[follower]int
	warned   map[string]bool
}

type follower struct {
	group uint32
	node  string
}

// Observe returns a group's transport with this observer attached.
func (r *Replication) Observe(group uint32, t *raftnet.Transport) raft.Transport {
	return &observed{t, r, group}
}

// Snapshot returns the size of the snapshot that is being sent to a node, or 0, and how much is left.
func (r *Replication) Snapshot(group uint32, node string) (sizeBytes, remainingBytes uint64) {
	value, _ := r.snapshots.Load(follower{group, node})
	if s, ok := value.(*snapshotReader); ok {
		return s.sizeBytes, s.sizeBytes - min(uint64(s.sentBytes.Load()), s.sizeBytes)
	}
	return 0, 0
}

func (r *Replication) appendFailed(to follower, err error) {
	if r.Up(to.node) && r.countFailure(to) {
		r.Log.Warn("replication to a running node keeps failing; run `edgereel doctor` to check the link and the node", "peer", to.node, "shard", to.group, "error", err)
	}
}

// countFailure reports whether a warning is due.
func (r *Replication) countFailure(to follower) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if time.Since(r.since) >= warnEvery {
		r.since, r.failures, r.warned = time.Now(), map[follower]int{}, map[string]bool{}
	}
	if r.failures[to]++; r.failures[to] < warnAfterFailures || r.warned[to.node] {
		return false
	}
	r.warned[to.node] = true
	return true
}

// observed embeds the concrete transport to keep its optional interfaces. It leaves pipelines
// alone, because Raft falls back to AppendEntries when one fails.
type observed struct {
	*raftnet.Transport

	by    *Replication
	group uint32
}

func (t *observed) AppendEntries(id raft.ServerID, target raft.ServerAddress, req *raft.AppendEntriesRequest, res *raft.AppendEntriesResponse) error {
	err := t.Transport.AppendEntries(id, target, req, res)
	if err != nil && len(req.Entries) > 0 {
		t.by.appendFailed(follower{t.group, string(target)}, err)
	}
	return err
}

func (t *observed) InstallSnapshot(id raft.ServerID, target raft.ServerAddress, req *raft.InstallSnapshotRequest, res *raft.InstallSnapshotResponse, data io.Reader) error {
	to, reader := follower{t.group, string(target)}, &snapshotReader{from: data, sizeBytes: uint64(req.Size)}
	t.by.snapshots.Store(to, reader)
	defer t.by.snapshots.CompareAndDelete(to, reader)
	return t.Transport.InstallSnapshot(id, target, req, res, reader)
}

// snapshotReader counts the bytes that the transport has taken, less those that are still on their way.
type snapshotReader struct {
	from      io.Reader
	sizeBytes uint64
	sentBytes atomic.Int64
}

// AddPending lets a transport that reads ahead report the bytes that it has yet to deliver.
func (s *snapshotReader) AddPending(bytes int) { s.sentBytes.Add(-int64(bytes)) }

func (s *snapshotReader) Read(p []byte) (int, error) {
	n, err := s.from.Read(p)
	s.sentBytes.Add(int64(n))
	return n, err
}
