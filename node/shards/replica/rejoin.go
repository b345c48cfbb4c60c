package replica

import (
	"context"
	"errors"
	"time"

	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/node/shards/voters"
)

// Cluster lets a Rejoiner reach the leader of a group. Groups are numbered as in the cluster
// API, where the registry is [voters.Registry].
type Cluster interface {
	// Leaders returns the nodes that may be the group's leader.
	Leaders(group uint32) []string
	// At returns a client that sends membership changes to the given node.
	At(leader string) voters.Cluster
	// IsMember asks the leader whether this node is a member of the group.
	IsMember(ctx context.Context, leader string, group uint32) (bool, error)
}

// Rejoiner makes a node's new replica a voter in place of the replica that it
// replaced.
type Rejoiner struct {
	Node    string
	Manager *Manager
	Cluster Cluster
}

// rejoinEvery is the pause between two steps of a rejoin.
const rejoinEvery = 500 * time.Millisecond

var (
	errLeads    = errors.New("this replica is already the leader")
	errNoMember = errors.New("this node was removed from the group: run `edgereel cluster join` to add it again")
)

// Run removes this node from the group and adds it again. It returns once the new
// replica votes, the replica is superseded, or ctx is done. Each step is idempotent
// and its result is stored, so Run resumes after a restart.
func (r Rejoiner) Run(ctx context.Context, group uint32, st State) {
	warned, warnedRemoved := time.Now(), false
	for st.Joins {
		now, err := ReadState(r.Manager.Store, group)
		if err == nil && (now.Copy != st.Copy || now.Outvoted()) {
			return // the next start replaces this replica too
		}
		next := st
		if err == nil && now.Differs == nil { // a replica that may have diverged must not become a voter
			next, err = r.step(ctx, group, st)
		}
		if err == nil && next != st {
			err = r.Manager.Update(group, st.Copy, func(now *State) { now.Renews, now.Member, now.Joins = next.Renews, next.Member, next.Joins })
		}
		switch removed := errors.Is(err, errNoMember); {
		case err == nil:
			st = next
		case time.Since(warned) > time.Minute || removed && !warnedRemoved:
			warned, warnedRemoved = time.Now(), removed
			r.Manager.Log.Warn("the new replica is not a voter yet", "shard", group, "error", err)
		}
		if !wait.For(ctx, rejoinEvery) {
			return
		}
	}
	r.Manager.Log.Info("the new replica is now a voter", "shard", group)
}

// step makes the next membership change and returns the replica's updated State. It
// sends the change to each node that may be the leader, until one accepts it.
func (r Rejoiner) step(ctx context.Context, group uint32, st State) (State, error) {
	if group == RegistryGroup {
		group = voters.Registry
	}
	errs := errors.New("no leader accepted the change")
	for _, node := range r.Cluster.Leaders(group) {
		next, err := r.stepAt(ctx, node, group, st)
		if err == nil {
			return next, nil
		}
		errs = errors.Join(errs, err)
	}
	return st, errs
}

func (r Rejoiner) stepAt(ctx context.Context, leader string, group uint32, st State) (State, error) {
	change := voters.Changer{Cluster: r.Cluster.At(leader)}
	if st.Renews {
		if leader == r.Node {
			return st, errLeads
		}
		if !st.Member {
			st.Member = true
			return st, r.checkMember(ctx, leader, group)
		}
		if _, err := change.Remove(ctx, group, r.Node); err != nil {
			return st, err
		}
		st.Renews, st.Member = false, false
		return st, nil
	}
	if st.Member && leader != r.Node {
		if err := r.checkMember(ctx, leader, group); err != nil {
			return st, err
		}
	}
	_, err := change.Add(ctx, group, r.Node, "")
	catchingUp := errors.Is(err, voters.ErrCatchingUp)
	if err != nil && !catchingUp {
		return st, err
	}
	st.Joins, st.Member = catchingUp, catchingUp
	return st, nil
}

// checkMember prevents a decommissioned node from adding itself again.
func (r Rejoiner) checkMember(ctx context.Context, leader string, group uint32) error {
	member, err := r.Cluster.IsMember(ctx, leader, group)
	if err == nil && !member {
		return errNoMember
	}
	return err
}
