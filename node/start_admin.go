package node

import (
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/edgereel/edgereel/node/internal/monitor"
	"github.com/edgereel/edgereel/node/internal/peers"
)

func (n *Node) startAdmin() error {
	if n.opts.Sockets.Admin == nil {
		return nil
	}
	mux := n.tel.AdminMux()
	handler := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/metrics" {
			n.monitor.UpdateMetrics()
		}
		mux.ServeHTTP(w, r)
	})
	server := &http.Server{Handler: handler, ReadHeaderTimeout: 5 * time.Second}
	n.wg.Go(func() {
		if err := server.Serve(n.opts.Sockets.Admin); !errors.Is(err, http.ErrServerClosed) {
			n.fatal(fmt.Errorf("serve admin address: %w", err))
		}
	})
	n.onClose("admin address", func() error { return shutDown(server) })
	return nil
}

// watchLiveness makes the liveness probe fail while one of this node's replicas has
// stopped making progress. Such a replica still takes part in Raft heartbeats, so no
// other node would notice the stall.
func (n *Node) watchLiveness() {
	for _, r := range n.replicas.All() {
		id := r.Shard
		n.tel.Health.Live.Check(fmt.Sprintf("shard %d", id), r.Group.Stalled)
	}
	if n.registryLog != nil {
		n.tel.Health.Live.Check("registry", n.registryLog.Stalled)
	}
}

// watchReadiness registers the readiness checks. A voter is ready if all its replicas
// are ready. A node without replicas is ready if it can reach a shard's leader. Unlike
// liveness, readiness depends on a quorum.
func (n *Node) watchReadiness() {
	for _, s := range n.cfg.Votes() {
		r := n.replicas.Get(s.ID)
		n.tel.Health.Ready.Check(fmt.Sprintf("shard %d", s.ID), func() error { return monitor.Ready(r, n.roster) })
	}
	if len(n.replicas.All()) == 0 {
		u := &monitor.Upstream{
			Shards: n.cfg.Shards, Roster: n.roster, Witness: peers.Witness{Mesh: n.mesh, RPC: n.rpc}, Ready: n.tel.Health.Ready, Log: n.log,
		}
		u.Register()
		n.runUntilClose("readiness of the edge", u.Run)
	}
	n.tel.Health.Started()
}
