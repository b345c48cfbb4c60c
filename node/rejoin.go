package node

import (
	"context"
	"errors"
	"log/slog"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/storage"
)

// rejoinEvery is the pause between two steps of a fresh copy's way back.
const rejoinEvery = 500 * time.Millisecond

// rejoiner gives fresh copies their vote back.
type rejoiner struct {
	node    string
	store   *storage.Store
	roster  *roster
	cluster *clusterService
	log     *slog.Logger
}

// run has the others forget the old copy and let the fresh one vote. Each
// step may be repeated; a restart goes on where this ended.
func (r rejoiner) run(ctx context.Context, shard uint32, st copyState) {
	told := time.Now()
	for st.Joins {
		next, err := r.step(ctx, shard, st)
		if now, rerr := readCopyState(r.store, shard); rerr == nil && now.Copy != st.Copy {
			return // the next start begins another one
		}
		if err == nil && next != st {
			err = next.store(r.store, shard)
		}
		switch {
		case err == nil:
			st = next
		case time.Since(told) > time.Minute:
			told = time.Now()
			r.log.Warn("the fresh copy of a shard does not vote yet", "shard", shard, "error", err)
		}
		select {
		case <-time.After(rejoinEvery):
		case <-ctx.Done():
			return
		}
	}
	r.log.Info("the fresh copy of a shard votes", "shard", shard)
}

var errLeads = errors.New("this replica leads already")

func (r rejoiner) step(ctx context.Context, group uint32, st copyState) (copyState, error) {
	shard := group
	if group == registryGroup {
		shard = 0 // as operators' calls name it
	}
	at := r.roster.leaderOf(shard)
	if st.Renews {
		if at == r.node {
			return st, errLeads
		}
		req := &edgereelv1.RemoveVoterRequest{Shard: shard, Node: r.node}
		if err := r.cluster.operateAt(ctx, at, req, &edgereelv1.RemoveVoterResponse{}); err != nil {
			return st, err
		}
		st.Renews = false
		return st, nil
	}
	res := &edgereelv1.AddVoterResponse{}
	if err := r.cluster.operateAt(ctx, at, &edgereelv1.AddVoterRequest{Shard: shard, Node: r.node}, res); err != nil {
		return st, err
	}
	st.Joins = !res.GetVoter()
	return st, nil
}
