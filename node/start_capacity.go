package node

import (
	"github.com/edgereel/edgereel/node/brands"
	"github.com/edgereel/edgereel/node/cluster/monitor"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/history/retention"
	"github.com/edgereel/edgereel/node/telemetry/capacity"
)

// startCapacity starts measuring the limits that fill up over time.
func (n *Node) startCapacity() {
	if !n.cfg.HasRole(config.RoleVoter) {
		return
	}
	c := &monitor.Capacity{
		Node: n.cfg.Node, Store: n.store, Replicas: n.replicas, Metrics: n.tel.Metrics,
		DiskBytes: func() (free, size uint64, err error) { return n.disk.FreeBytes(n.disk.Dir) },
		Others: []func(capacity.Usage){n.trust.Measure, n.pots.Measure, func(usage capacity.Usage) {
			n.registry.State().Measure(usage)
			brands.Measure(usage, n.registry.State())
			retention.Measure(usage, &n.keys.View().Record().Retention)
		}},
	}
	n.runUntilClose("capacity", c.Run)
}
