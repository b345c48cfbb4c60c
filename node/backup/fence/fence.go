// Package fence tells a voter whether its cluster must refuse writes, because a restored cluster has
// taken over or because it is behind its own backup (PROTOCOL 46).
//
// A voter learns lineage records from its data directory, the backup target and the other voters,
// and passes them on to all three. One voter that reaches the target therefore stops the whole
// cluster, and it stays stopped if the target becomes unreachable or loses the record.
package fence

import (
	"cmp"
	"context"
	"crypto/ed25519"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/node/backup"
	"github.com/edgereel/edgereel/node/backup/lineage"
	"github.com/edgereel/edgereel/node/mesh/meshcall"
	"github.com/edgereel/edgereel/storage/objectstore"
)

// Method is the mesh call that sends a voter's records to another.
const Method = "lineage"

const (
	defaultInterval = 20 * time.Second
	// startTimeout limits how long a starting node waits for the target, and then for the
	// verdicts on other groups.
	startTimeout  = 5 * time.Second
	targetTimeout = time.Minute
	// peerInterval is the time between two attempts to tell a peer, and the timeout of each.
	peerInterval = time.Second
)

// Metrics receives the state of the fence.
type Metrics interface {
	Lineage(fenced bool, successors int, failing bool)
}

// Config configures a Fence.
type Config struct {
	Cluster, DataDir string
	// RecoveredFrom is the cluster that this one was recovered from after quorum loss, or empty.
	RecoveredFrom string
	// Store, SigningKey and Ends are nil on a voter without a backup target.
	Store      objectstore.Store
	SigningKey ed25519.PrivateKey
	Ends       func(context.Context) ([]backup.End, error)
	// Replica returns nil if this node does not hold the group. LeaderOf then gives a hint, or "".
	Replica  func(group uint32) Replica
	LeaderOf func(group uint32) string
	// AreaOf returns the area of a shard's home, or "". Held returns the shards of which this node has
	// a replica, and Epoch the epoch of one, or 0. They may be nil in a cluster without areas.
	AreaOf func(group uint32) string
	Held   func() []uint32
	Epoch  func(shard uint32) uint32
	// Interval, if not 0, replaces the default time between two reads of the target.
	Interval time.Duration
	// UploadInterval is the time between two uploads to the backup.
	UploadInterval time.Duration
	Mesh           meshcall.Mesh
	// Peers returns the other voters that are alive.
	Peers   func() []string
	Metrics Metrics
	Log     *slog.Logger
}

// State is what a voter knows about its cluster's successors and backup.
type State struct {
	ReplacedBy string
	Successors []string
	// Behind says what the cluster, or one of its areas, lacks of its own backup. It is empty otherwise.
	Behind string
	// Err is the reason why the last exchange with the target failed.
	Err error

	tree lineage.Tree
	// doubts is replaced, never changed. unread is nil once the ends have been read.
	doubts map[backup.End]doubt
	unread error
	// holdUntil is set by limitHold.
	holdUntil time.Time
	// growing is true while another cluster extends the backup that this one is behind.
	growing bool
	// readAt is when the lineage was last read in the target. uploadUntil is set by allowLastUploads.
	readAt, uploadUntil time.Time
}

// Fence is safe for concurrent use.
type Fence struct {
	cfg   Config
	state atomic.Pointer[State]
	// checked and endsTried are closed after the first attempts to read the lineage and the ends.
	checked, endsTried chan struct{}
	raised             chan struct{}
	// saved is the number of records in the data directory, and savedMissing has its ends. The
	// publish goroutine owns both.
	saved        int
	savedMissing []backup.End
	// reachedEpochs has the epoch of a restored area for each local replica that has been seen in it.
	reachedEpochs sync.Map
}

// New reads the data directory. It does not contact the target.
func New(cfg Config) *Fence {
	cfg.Interval = cmp.Or(cfg.Interval, defaultInterval)
	tree, err := lineage.Load(cfg.DataDir)
	if err != nil {
		cfg.Log.Warn("the lineage file is unreadable; the backup target and the other voters will supply its records", "error", err)
	}
	f := &Fence{cfg: cfg, checked: make(chan struct{}), endsTried: make(chan struct{}), raised: make(chan struct{}, 1), saved: tree.Len()}
	if cfg.RecoveredFrom != "" {
		tree = tree.With(lineage.Record{Cluster: cfg.Cluster, Origin: lineage.Origin{Parent: cfg.RecoveredFrom}})
	}
	f.state.Store(&State{doubts: map[backup.End]doubt{}, unread: errComparing})
	f.learn(tree)
	if err := f.loadMissing(); err != nil {
		cfg.Log.Warn("the last comparison with the backup is unreadable and will be repeated", "error", err)
	}
	return f
}

// State returns the current state without blocking. A nil Fence, which an edge has, knows nothing.
func (f *Fence) State() State {
	if f == nil {
		return State{}
	}
	return *f.state.Load()
}

// ReplacedBy returns the cluster that has taken over, or "".
func (f *Fence) ReplacedBy() string { return f.State().ReplacedBy }

// IsSidelined reports whether this cluster is a copy, has been replaced or is behind its backup.
// Another cluster may then be serving players.
func (f *Fence) IsSidelined() bool {
	s := f.State()
	return f != nil && (s.ReplacedBy != "" || s.Behind != "" || s.tree.CopyOf(f.cfg.Cluster) != "" || f.replacedArea(s) != nil)
}

// Serve handles Method. The caller must be a voter.
func (f *Fence) Serve(body []byte) ([]byte, error) {
	tree, err := lineage.Decode(body)
	if err == nil && f != nil {
		f.learn(tree)
	}
	return nil, err
}

func (f *Fence) learn(tree lineage.Tree) {
	f.update(func(s *State) {
		known := s.tree.AreaEpoch(f.cfg.Cluster)
		if s.tree = s.tree.With(tree.Records()...); s.tree.AreaEpoch(f.cfg.Cluster) > known && f.replacedArea(*f.state.Load()) == nil {
			f.allowLastUploads(s)
		}
		s.ReplacedBy, s.Successors = s.tree.ReplacedBy(f.cfg.Cluster), s.tree.Successors(f.cfg.Cluster)
	})
}

func (f *Fence) update(change func(*State)) {
	for {
		old := f.state.Load()
		next := *old
		if change(&next); f.state.CompareAndSwap(old, &next) {
			return
		}
	}
}

// Run exchanges records until ctx is done.
func (f *Fence) Run(ctx context.Context) {
	var running sync.WaitGroup
	defer running.Wait()
	if f.cfg.Store != nil {
		running.Go(func() { f.watchTarget(ctx) })
		running.Go(func() { f.watchGrowth(ctx) })
		running.Go(func() { f.readEnds(ctx, sync.OnceFunc(func() { close(f.endsTried) })) })
	}
	running.Go(func() { f.resolveDoubts(ctx) })
	f.publish(ctx)
}

// AwaitFirstCheck returns when Run has read the target or failed to, or after a few seconds.
func (f *Fence) AwaitFirstCheck(ctx context.Context) {
	if f.cfg.Store == nil {
		return
	}
	timeout := time.After(startTimeout)
	for _, done := range []chan struct{}{f.checked, f.endsTried} {
		select {
		case <-done:
		case <-ctx.Done():
		case <-timeout:
			f.cfg.Log.Warn("the backup target has not responded; starting without the check for a takeover or lost data")
			return
		}
	}
}

func (f *Fence) watchTarget(ctx context.Context) {
	target := lineage.Target{Store: f.cfg.Store, Signer: backup.SignerOf(f.cfg.SigningKey)}
	checked := sync.OnceFunc(func() { close(f.checked) })
	// A host's network or mount can come up just after the node, so the first retries are quick.
	for pause := f.cfg.Interval / 32; ; pause = min(2*pause, f.cfg.Interval) {
		attempt, cancel := context.WithTimeout(ctx, targetTimeout)
		tree, err := target.Read(attempt)
		f.learn(tree)
		if checked(); err == nil {
			f.update(func(s *State) { s.readAt = time.Now() })
			pause, err = f.cfg.Interval, target.Write(attempt, f.cfg.SigningKey, f.State().tree)
		}
		if cancel(); ctx.Err() != nil {
			return
		}
		f.update(func(s *State) { s.Err = err })
		if !wait.For(ctx, pause) {
			return
		}
	}
}

// publish passes the state to the log, the metrics, the data directory and the other voters.
func (f *Fence) publish(ctx context.Context) {
	defer f.save()
	var reported State
	var outdated error
	told := map[string]time.Time{}
	for ; ctx.Err() == nil; wait.For(ctx, min(peerInterval, f.cfg.Interval)) {
		s := f.State()
		if s.tree.Len() != reported.tree.Len() {
			clear(told)
		}
		was := outdated
		if outdated = f.replacedArea(s); outdated != nil && was == nil {
			f.cfg.Log.Error("this node's area has been restored; it refuses writes", "advice", outdated)
		}
		f.report(reported, s, outdated != nil)
		f.save()
		if reported = s; s.tree.Len() > 0 {
			f.tellPeers(ctx, s.tree, told)
		}
	}
}

func (f *Fence) report(old, s State, outdated bool) {
	f.cfg.Metrics.Lineage(s.ReplacedBy != "" || s.Behind != "" || outdated, len(s.Successors), s.Err != nil)
	if s.Behind != "" && (old.Behind == "" || s.growing != old.growing) {
		who := backup.Behind{Areas: f.behindAreas(s), Growing: s.growing}
		if len(who.Areas) > 0 {
			f.cfg.Log.Error("an area is behind its own backup and refuses writes", "area", strings.Join(who.Areas, ", "), "reason", s.Behind, "advice", who.Advice())
		} else {
			f.cfg.Log.Error("this cluster is behind its own backup and refuses writes", "reason", s.Behind, "advice", who.Advice())
		}
	} else if s.Behind == "" && old.Behind != "" {
		f.cfg.Log.Warn("this cluster is no longer behind its backup")
	}
	if s.ReplacedBy != old.ReplacedBy && s.ReplacedBy != "" {
		f.cfg.Log.Error("another cluster has taken over; this cluster refuses writes", "successor", s.ReplacedBy)
	} else if s.ReplacedBy != old.ReplacedBy {
		f.cfg.Log.Warn("the takeover was undone; this cluster accepts writes again")
	}
	if len(s.Successors) > 0 && !slices.Equal(s.Successors, old.Successors) {
		f.cfg.Log.Warn("this ledger was restored as another cluster, which may be only a test; run edgereel doctor", "successors", s.Successors)
	}
	if s.Err != nil && old.Err == nil {
		f.cfg.Log.Warn("the check for a takeover is failing and will be retried", "error", s.Err)
	}
}

func (f *Fence) save() {
	f.saveMissing()
	tree := f.State().tree
	if tree.Len() == f.saved {
		return
	}
	if err := tree.Save(f.cfg.DataDir); err != nil {
		f.cfg.Log.Warn("the lineage was not saved and will be retried", "error", err)
		return
	}
	f.saved = tree.Len()
}

// tellPeers sends the records to each voter once per interval, because it may have lost its disk.
func (f *Fence) tellPeers(ctx context.Context, tree lineage.Tree, told map[string]time.Time) {
	ctx, cancel := context.WithTimeout(ctx, peerInterval)
	defer cancel()
	due := slices.DeleteFunc(f.cfg.Peers(), func(peer string) bool { return time.Since(told[peer]) < f.cfg.Interval })
	errs := make([]error, len(due))
	var calls sync.WaitGroup
	for i, peer := range due {
		calls.Go(func() { _, errs[i] = f.cfg.Mesh.Call(ctx, peer, Method, tree.Encode()) })
	}
	calls.Wait()
	for i, peer := range due {
		if errs[i] == nil {
			told[peer] = time.Now()
		}
	}
}
