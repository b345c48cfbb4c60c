package rebalance

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/edgereel/edgereel/node/shards/placement"
	"github.com/edgereel/edgereel/node/shards/replica"
)

const keepRetry = time.Second

// Keeper opens and discards this node's replicas to match the placement.
//
// The placement that a node knows may be old, so it is never reason enough to give up a
// replica. A replica on the disk stays open until the shard's leader confirms that the node
// is not a member.
type Keeper struct {
	*Service
	Manager *replica.Manager
	// Open opens a replica and adds it to the node's set. Close undoes that.
	Open  func(placement.Shard) error
	Close func(*replica.Replica) error
}

// OpenAtStart opens the replicas of a starting node. It does not need other nodes.
func (k Keeper) OpenAtStart() error {
	for _, s := range k.now().Shards {
		if err := k.Manager.DeleteDiscarded(s.ID); err != nil {
			k.Log.Warn("could not delete a discarded replica; the next start tries again", "shard", s.ID, "error", err)
		}
		if k.stored(s) || s.Holds(k.node) && !s.Creating {
			if err := k.Open(s); err != nil {
				return err
			}
		}
	}
	return nil
}

func (k Keeper) stored(s placement.Shard) bool { return k.now().Recorded() && k.Manager.Exists(s.ID) }

// Run follows the placement until ctx is done.
func (k Keeper) Run(ctx context.Context) {
	var warnAt time.Time
	for {
		p, changed := k.roster.Placement.Changed()
		var retry <-chan time.Time
		if err := k.match(ctx, p); err == nil {
			warnAt = time.Time{}
		} else if retry = time.After(keepRetry); time.Now().After(warnAt) {
			if !warnAt.IsZero() {
				k.Log.WarnContext(ctx, "this node's replicas do not match the placement yet", "error", err)
			}
			warnAt = time.Now().Add(warnEvery)
		}
		select {
		case <-ctx.Done():
			return
		case <-changed:
		case <-retry:
		}
	}
}

func (k Keeper) match(ctx context.Context, p *placement.Placement) (errs error) {
	for _, s := range p.Shards {
		if k.roster.Replicas.Get(s.ID) != nil || !s.Holds(k.node) && !k.stored(s) {
			continue
		}
		// A node that replays the registry's log must not found a shard a second time.
		if s.Creating && (k.refresh(ctx) != nil || k.now() != p) {
			errs = errors.Join(errs, fmt.Errorf("the registry has not confirmed that shard %d is new", s.ID))
			continue
		}
		errs = errors.Join(errs, k.Open(s))
	}
	for _, r := range k.roster.Replicas.All() {
		if s := p.Group(r.Shard); p.Recorded() && (s == nil || !s.Holds(k.node)) {
			if err := k.release(ctx, r); err != nil {
				errs = errors.Join(errs, fmt.Errorf("give up shard %d: %w", r.Shard, err))
			}
		}
	}
	return errs
}

// release discards a replica that the placement does not list.
func (k Keeper) release(ctx context.Context, r *replica.Replica) error {
	if err := k.refresh(ctx); err != nil {
		return err
	}
	switch s := k.now().Group(r.Shard); {
	case s == nil && r.Shard <= k.now().LastShard: // its creation was canceled, so it has no wallets
		return errors.Join(k.Close(r), k.Manager.Discard(r.Shard))
	case s == nil || s.Holds(k.node):
		return nil
	}
	group, err := k.askLeader(ctx, request{Op: opRemoveNonVoter, Group: r.Shard, Node: k.node})
	if err != nil {
		return err
	}
	if group.votes(k.node) { // a membership change was interrupted before it was recorded
		return k.Joined(ctx, r.Shard, k.node)
	}
	if !k.roster.IsStopped(r.Shard) { // the files of a diverged replica are kept
		if err := k.Cluster.History.CheckCopied(ctx, r.Shard, group.Voters); err != nil {
			return err
		}
	}
	if err := k.Close(r); err != nil {
		return err
	}
	// The node may have been added again while the replica could still acknowledge entries.
	// After an error, the next attempt reopens the replica.
	if group, err = k.askLeader(ctx, request{Op: opMembers, Group: r.Shard}); err != nil {
		return err
	}
	if group.lists(k.node) {
		return errors.New("this node is a member again")
	}
	k.Log.InfoContext(ctx, "discarding the replica of a shard that is on other nodes", "shard", r.Shard, "voters", group.Voters)
	return k.Manager.Discard(r.Shard)
}
