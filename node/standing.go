package node

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/storage"
)

// standing is what this node remembers of its replica of a group. One that differs
// from the others is never opened again: its files stay, and the next start takes a
// fresh copy from the others under another number.
type standing struct {
	Version int `json:"v"`
	// Copy numbers the copies this node had, from 0.
	Copy uint32 `json:"copy"`
	// Renews says that the others have yet to forget the copy before, Joins that they
	// have yet to let this one vote.
	Renews bool `json:"renews,omitempty"`
	Joins  bool `json:"joins,omitempty"`
	// Differs is why this copy is out, AtMS when that was found.
	Differs *consensus.Difference `json:"differs,omitempty"`
	AtMS    int64                 `json:"at_ms,omitempty"`
}

const (
	standingVersion = 1
	// copyBits are left of a group's number in the store by those of shards; the
	// registry's has all of them, and its copies are counted in the last eight.
	copyBits = 24
	maxCopy  = 0xFE
)

func standingMark(shard uint32) string { return fmt.Sprintf("replica/%08x", shard) }

func readStanding(store *storage.Store, shard uint32) (st standing, err error) {
	b, ok := store.Mark(standingMark(shard))
	if !ok {
		return standing{Version: standingVersion}, nil
	}
	if err := json.Unmarshal(b, &st); err != nil {
		return st, fmt.Errorf("read how the replica of shard %d stands: %w", shard, err)
	}
	if st.Version != standingVersion {
		return st, fmt.Errorf("read how the replica of shard %d stands: version %d needs a newer build", shard, st.Version)
	}
	return st, nil
}

func (st standing) store(store *storage.Store, shard uint32) error {
	b, err := json.Marshal(st)
	if err == nil {
		err = store.SetMark(standingMark(shard), b)
	}
	if err != nil {
		return fmt.Errorf("remember how the replica of shard %d stands: %w", shard, err)
	}
	return nil
}

// kept is the number under which the store has a copy of a group.
func (st standing) kept(group uint32) uint32 {
	if group == registryGroup {
		return group + st.Copy
	}
	return st.Copy<<copyBits | group
}

// keptGroup is the number under which a store has a group's present copy.
func keptGroup(store *storage.Store, group uint32) (uint32, error) {
	st, err := readStanding(store, group)
	return st.kept(group), err
}

// renew gives the copy of a shard to open: the last one, or a fresh one where that
// differs from what the others hold.
func (n *Node) renew(shard *config.Shard) (standing, error) {
	st, err := readStanding(n.store, shard.ID)
	if err != nil {
		return st, err
	}
	if st.Differs != nil {
		if st.Copy == maxCopy {
			return st, fmt.Errorf("shard %d has had %d copies here: %w", shard.ID, maxCopy+1, st.Differs)
		}
		n.log.Warn("this node's copy of a shard differs from the others': it takes a fresh one and keeps the old files", "shard", shard.ID,
			"error", st.Differs, "journal", n.store.JournalDir(st.kept(shard.ID)), "snapshots", n.store.SnapshotDir(st.kept(shard.ID)))
		st = standing{Version: standingVersion, Copy: st.Copy + 1, Renews: true, Joins: true}
		if err := st.store(n.store, shard.ID); err != nil {
			return st, err
		}
	}
	shard.Join = shard.Join || st.Joins
	return st, nil
}

// rejoinEvery is the pause between two steps of a fresh copy's way back.
const rejoinEvery = 500 * time.Millisecond

// rejoin has the others forget the copy that differed and let the fresh one vote. Each
// step may be repeated; a restart goes on where this ended.
func (n *Node) rejoin(shard uint32, st standing) {
	told := time.Now()
	for st.Joins {
		next, err := n.rejoinStep(n.ctx, shard, st)
		if now, rerr := readStanding(n.store, shard); rerr == nil && now.Copy != st.Copy {
			return // the next start begins another one
		}
		if err == nil && next != st {
			err = next.store(n.store, shard)
		}
		switch {
		case err == nil:
			st = next
		case time.Since(told) > time.Minute:
			told = time.Now()
			n.log.Warn("the fresh copy of a shard does not vote yet", "shard", shard, "error", err)
		}
		select {
		case <-time.After(rejoinEvery):
		case <-n.ctx.Done():
			return
		}
	}
	n.log.Info("the fresh copy of a shard votes", "shard", shard)
}

var errLeads = errors.New("this replica leads already")

func (n *Node) rejoinStep(ctx context.Context, group uint32, st standing) (standing, error) {
	shard := group
	if group == registryGroup {
		shard = 0 // as operators' calls name it
	}
	at := n.roster.leaderOf(shard)
	if st.Renews {
		if at == n.cfg.Node {
			return st, errLeads
		}
		req := &edgereelv1.RemoveVoterRequest{Shard: shard, Node: n.cfg.Node}
		if err := n.cluster.operateAt(ctx, at, req, &edgereelv1.RemoveVoterResponse{}); err != nil {
			return st, err
		}
		st.Renews = false
		return st, nil
	}
	res := &edgereelv1.AddVoterResponse{}
	if err := n.cluster.operateAt(ctx, at, &edgereelv1.AddVoterRequest{Shard: shard, Node: n.cfg.Node}, res); err != nil {
		return st, err
	}
	st.Joins = !res.GetVoter()
	return st, nil
}
