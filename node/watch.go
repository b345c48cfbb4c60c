package node

import (
	"context"
	"log/slog"
	"sync"
	"time"

	"github.com/edgereel/edgereel/node/membership"
	"github.com/edgereel/edgereel/node/telemetry"
)

// watchEvery is how often a node looks at itself for metrics and gossip.
const watchEvery = 2 * time.Second

// watcher keeps what others see of this node up to date: where its replicas
// stand, how much waits in them, who is a member, how loaded the node is.
type watcher struct {
	replicas  map[uint32]*replica
	roster    *roster
	peers     *peers
	members   *membership.Membership
	room      *room
	queueSize int
	metrics   *telemetry.Metrics
	now       func() time.Time
	log       *slog.Logger
	wg        *sync.WaitGroup
}

func (w *watcher) run(ctx context.Context) {
	tick := time.NewTicker(watchEvery)
	defer tick.Stop()
	told := uint32(0)
	leaders := leaderless{log: w.log}
	for {
		load, without := w.look()
		leaders.saw(w.now(), without)
		w.lookAtRoom(ctx)
		// Gossip only news: every announcement travels to all members.
		if load != told && w.tellLoad(load) {
			told = load
		}
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
	}
}

// look updates the metrics. It returns the node's load in percent, which is how full the
// fullest queue is and what a client would feel, and the shards without a leader.
func (w *watcher) look() (loadPercent uint32, without []uint32) {
	load := 0
	for id, r := range w.replicas {
		st := r.group.Status()
		if st.Leader == "" && !w.roster.isOut(id) {
			without = append(without, id)
		}
		w.metrics.Shard(id, st.Head.Seq, st.CommitIndex-min(st.CommitIndex, st.AppliedIndex))
		w.metrics.Voters(id, len(st.Voters))
		waiting := r.group.Waiting()
		w.metrics.Queue(id, waiting)
		load = max(load, 100*waiting/max(w.queueSize, 1))
	}
	w.metrics.Members(w.members.Counts())
	return uint32(min(load, 100)), without
}

func (w *watcher) tellLoad(load uint32) bool {
	err := w.members.UpdateMeta(func(s *membership.Status) { s.LoadPercent = load })
	if err != nil {
		w.log.Warn("load not gossiped", "error", err)
	}
	return err == nil
}
