// Package doctor finds out what is wrong with a running cluster, and says it with the most
// likely cause first.
//
// It examines every member of the cluster: it finds out why a node does not respond, and
// reads each node's metrics twice. A check that cannot run is itself a finding. It changes
// nothing.
package doctor

import (
	"context"
	"sync"
	"time"

	"github.com/edgereel/edgereel/cmd/edgereel/internal/discovery"
)

// Node is what became known about one node.
type Node struct {
	discovery.Node
	// Silence explains a missing status.
	Silence Silence
	// Metrics are the node's own. If they are nil, MetricsErr is the reason.
	Metrics    *Metrics
	MetricsErr error
}

const (
	// answerTime is what a node has to answer, interval what lies between the two readings
	// of its metrics.
	answerTime = 3 * time.Second
	interval   = 3 * time.Second
)

// Look examines all members of a cluster.
func Look(ctx context.Context, c *discovery.Cluster) []Node {
	nodes := make([]Node, len(c.Nodes))
	var work sync.WaitGroup
	for i, n := range c.Nodes {
		nodes[i].Node = n
		work.Go(func() { nodes[i].Metrics, nodes[i].MetricsErr = readMetrics(ctx, c, n) })
		if n.Err != nil {
			work.Go(func() { nodes[i].Silence = whySilent(ctx, n.API, c.Roots, n.Err) })
		}
	}
	work.Wait()
	return nodes
}
