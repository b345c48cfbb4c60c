package node

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/node/internal/meshcall"
	"github.com/edgereel/edgereel/transport"
)

// rejoinEvery is the pause between two steps of a fresh copy's way back.
const rejoinEvery = 500 * time.Millisecond

// rejoiner gives fresh copies their vote back.
type rejoiner struct {
	node    string
	copies  copies
	roster  *roster
	cluster *clusterService
	mesh    *transport.RPC
	log     *slog.Logger
}

// run has the others forget the old copy and let the fresh one vote. Each
// step may be repeated; a restart goes on where this ended.
func (r rejoiner) run(ctx context.Context, shard uint32, st copyState) {
	told, toldOut := time.Now(), false
	for st.Joins {
		now, err := readCopyState(r.copies.store, shard)
		if err == nil && (now.Copy != st.Copy || now.outvoted()) {
			return // the next start begins another copy
		}
		next := st
		if err == nil && now.Differs == nil { // a copy in doubt asks for no vote
			next, err = r.step(ctx, shard, st)
		}
		if err == nil && next != st {
			err = r.copies.change(shard, st.Copy, func(now *copyState) { now.Renews, now.Member, now.Joins = next.Renews, next.Member, next.Joins })
		}
		switch out := errors.Is(err, errNoMember); {
		case err == nil:
			st = next
		case time.Since(told) > time.Minute || out && !toldOut:
			told, toldOut = time.Now(), out
			r.log.Warn("the fresh copy of a shard does not vote yet", "shard", shard, "error", err)
		}
		if !wait.For(ctx, rejoinEvery) {
			return
		}
	}
	r.log.Info("the fresh copy of a shard votes", "shard", shard)
}

var (
	errLeads    = errors.New("this replica leads already")
	errNoMember = errors.New("this node was taken out of the group: `edgereel cluster join` lets it in again")
)

// step makes the next membership change at the group's leader. An empty replica hears from
// no leader until its predecessor has been removed. Gossip names the leaders of shards but
// not that of the registry, so there step tries each voter; only the leader accepts.
func (r rejoiner) step(ctx context.Context, group uint32, st copyState) (copyState, error) {
	if group != registryGroup {
		return r.stepAt(ctx, r.roster.leaderOf(group), group, st)
	}
	const registryShard = 0 // its number in the cluster API
	candidates := slices.DeleteFunc(slices.Clone(r.roster.registry.Presumed()), func(node string) bool { return node == r.node })
	if leader := r.roster.leaderOf(registryShard); leader != "" {
		candidates = []string{leader}
	}
	errs := errors.New("no voter of the registry accepted the change")
	for _, node := range candidates {
		next, err := r.stepAt(ctx, node, registryShard, st)
		if err == nil {
			return next, nil
		}
		errs = errors.Join(errs, err)
	}
	return st, errs
}

func (r rejoiner) stepAt(ctx context.Context, at string, shard uint32, st copyState) (copyState, error) {
	if st.Renews {
		if at == r.node {
			return st, errLeads
		}
		if !st.Member {
			st.Member = true
			return st, r.isMember(ctx, at, shard)
		}
		req := &edgereelv1.RemoveVoterRequest{Shard: shard, Node: r.node}
		if err := r.cluster.operateAt(ctx, at, req, &edgereelv1.RemoveVoterResponse{}); err != nil {
			return st, err
		}
		st.Renews, st.Member = false, false
		return st, nil
	}
	if st.Member && at != r.node {
		if err := r.isMember(ctx, at, shard); err != nil {
			return st, err
		}
	}
	res := &edgereelv1.AddVoterResponse{}
	if err := r.cluster.operateAt(ctx, at, &edgereelv1.AddVoterRequest{Shard: shard, Node: r.node}, res); err != nil {
		return st, err
	}
	st.Joins, st.Member = !res.GetVoter(), !res.GetVoter()
	return st, nil
}

// methodMember is the mesh call by which a node asks a group's leader whether it belongs
// to the group. The question is the shard's number, the answer one byte, 1 for yes.
const methodMember = "member"

// isMember keeps a decommissioned node from letting itself in again.
func (r rejoiner) isMember(ctx context.Context, leader string, shard uint32) error {
	ctx, cancel := context.WithTimeout(ctx, operateTimeout)
	defer cancel()
	answer, err := r.mesh.Call(ctx, leader, methodMember, binary.BigEndian.AppendUint32(nil, shard))
	switch {
	case meshcall.OlderBuild(err):
		return nil // an older build does not say
	case err != nil:
		return fmt.Errorf("ask the group's leader %q: %w", leader, err)
	case len(answer) != 1 || answer[0] != 1:
		return errNoMember
	}
	return nil
}

// serveMember tells a node whether it belongs to a group that this one leads.
func (ro *roster) serveMember(peer string, body []byte) ([]byte, error) {
	if len(body) < 4 {
		return nil, errors.New("the question is cut off")
	}
	members, _, err := ro.membersOf(binary.BigEndian.Uint32(body))
	if err != nil {
		return nil, err
	}
	if has, err := members.Has(peer); !has {
		return []byte{0}, err
	}
	return []byte{1}, nil
}
