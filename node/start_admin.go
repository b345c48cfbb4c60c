package node

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/edgereel/edgereel/node/cluster/monitor"
	"github.com/edgereel/edgereel/node/peers"
	"github.com/edgereel/edgereel/node/shards/replica"
	"github.com/edgereel/edgereel/node/telemetry"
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
	n.checkReplicas(n.tel.Health.Live, func(r *replica.Replica) error { return r.Group.Stalled() })
	if n.registryLog != nil {
		n.tel.Health.Live.Check("registry", n.registryLog.Stalled)
	}
}

// watchReadiness registers the readiness checks. A voter is ready if all its replicas
// are ready. A node without replicas is ready if it can reach a shard's leader. Unlike
// liveness, readiness depends on a quorum.
func (n *Node) watchReadiness() {
	// A replica that is arriving or leaving must not take its host out of service.
	counts := func(r *replica.Replica) bool {
		return n.roster.InService(r.Shard) && !n.placement.Now().MovingAway(r.Shard, n.cfg.Node)
	}
	n.checkReplicas(n.tel.Health.Ready, func(r *replica.Replica) error {
		if !counts(r) {
			return nil
		}
		return n.health.Ready(r.Shard)
	})
	u := &monitor.Upstream{
		Shards: n.roster.Shards, HasReplicas: func() bool { return slices.ContainsFunc(n.replicas.All(), counts) },
		Roster: n.roster, Witness: peers.Witness{Mesh: n.mesh, RPC: n.rpc}, Ready: n.tel.Health.Ready, Log: n.log,
	}
	u.Register()
	n.tel.Health.Ready.Check("release", n.floor.Check)
	n.runUntilClose("readiness without replicas", u.Run)
	n.tel.Health.Started()
}

// checkReplicas adds a condition to a probe for each present and future replica.
func (n *Node) checkReplicas(probe *telemetry.Probe, check func(*replica.Replica) error) {
	register := func(shard uint32) {
		probe.Check(fmt.Sprintf("shard %d", shard), func() error {
			if r := n.replicas.Get(shard); r != nil {
				return check(r)
			}
			return nil
		})
	}
	for _, r := range n.replicas.All() { // before the probe can first pass
		register(r.Shard)
	}
	n.forEachReplica("probes of replicas", func(_ context.Context, r *replica.Replica) { register(r.Shard) })
}
