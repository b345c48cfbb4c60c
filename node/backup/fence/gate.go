package fence

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/node/leader"
	"github.com/edgereel/edgereel/storage/objectstore"
	"github.com/edgereel/edgereel/wallet"
)

// This file holds back writes, to the ledger and to the backup, while the cluster may be behind its
// backup. [lineage.Tree.ReplacedBy] decides when a takeover stops it.

const (
	// awaitTimeout is how long one write waits for the verdicts before it is refused.
	awaitTimeout = 2 * time.Second
	awaitPoll    = 10 * time.Millisecond
)

var errComparing = errors.New("this node is still comparing the cluster with its backup")

// doubtOf returns the highest doubt about a group.
func (s State) doubtOf(group uint32) (highest doubt) {
	for end, level := range s.doubts {
		if end.Group == group {
			highest = max(highest, level)
		}
	}
	return highest
}

// limitHold bounds the wait for other groups, so that one without a quorum does not stop the rest.
// The time runs from when the first shard could serve, because voters may start far apart.
func (f *Fence) limitHold() {
	f.update(func(s *State) {
		if s.holdUntil.IsZero() {
			s.holdUntil = time.Now().Add(startTimeout)
		}
	})
}

func (s State) awaitsOtherGroups() bool {
	return s.holdUntil.IsZero() || time.Now().Before(s.holdUntil)
}

// holds reports whether a shard's writes must wait for a verdict. The wait for its own has no limit,
// because a leader that can commit a write can also reach that verdict.
func (f *Fence) holds(s State, shard uint32) bool {
	for end, level := range s.doubts {
		if level == awaited && (end.Group == shard || s.awaitsOtherGroups() && f.concerns(end, shard)) {
			return true
		}
	}
	return false
}

// Refusal returns the response to a shard's writes, or nil if the cluster continues its backup as far
// as this node can know. It does not block.
func (f *Fence) Refusal(shard uint32) error {
	switch s := f.State(); {
	case f.isOutdated(s, shard):
		return &wallet.Refusal{Effect: wallet.NotAppliedRetryable, Code: leader.CodeClusterReplaced, Detail: f.errOutdated(s, shard).Error()}
	case f.stops(s, shard):
		return &wallet.Refusal{Effect: wallet.NotAppliedRetryable, Code: leader.CodeClusterReplaced, Detail: f.behindText(s)}
	case f.holds(s, shard):
		return &wallet.Refusal{Effect: wallet.NotAppliedRetryable, Code: consensus.CodeNotReady, Detail: errComparing.Error()}
	}
	return nil
}

// AwaitVerdicts waits briefly for the verdicts that hold a shard's writes.
func (f *Fence) AwaitVerdicts(ctx context.Context, shard uint32) {
	if f.State().doubtOf(shard) == 0 { // the shard may have no backup yet
		f.limitHold()
	}
	f.await(ctx, func(s State) bool { return f.stops(s, shard) || !f.holds(s, shard) })
}

func (f *Fence) await(ctx context.Context, done func(State) bool) {
	for began := time.Now(); ; {
		if done(f.State()) || time.Since(began) >= awaitTimeout || !wait.For(ctx, awaitPoll) {
			return
		}
	}
}

// uploadErr returns the reason why this node must not change the backup, or nil.
func (f *Fence) uploadErr(s State) error {
	switch replaced := f.replacedArea(s); {
	case replaced != nil && !time.Now().Before(s.uploadUntil):
		return replaced
	case f.stopsNode(s):
		return fmt.Errorf("%s: %s", s.Behind, f.behindText(s))
	case s.unread != nil:
		return s.unread
	case len(s.doubts) > 0 && s.awaitsOtherGroups():
		return errComparing
	}
	return nil
}

// Guard returns a store that changes nothing before the cluster has been compared with its backup,
// or while this node's area is behind.
func (f *Fence) Guard(store objectstore.Store) objectstore.Store { return guarded{store, f} }

type guarded struct {
	objectstore.Store

	fence *Fence
}

func (g guarded) allow(ctx context.Context) error {
	g.fence.await(ctx, func(s State) bool { return g.fence.stopsNode(s) || g.fence.uploadErr(s) == nil })
	return g.fence.uploadErr(g.fence.State())
}

func (g guarded) Put(ctx context.Context, name string, r io.Reader) error {
	if err := g.allow(ctx); err != nil {
		return err
	}
	return g.Store.Put(ctx, name, r)
}

func (g guarded) Delete(ctx context.Context, name string) error {
	if err := g.allow(ctx); err != nil {
		return err
	}
	return g.Store.Delete(ctx, name)
}
