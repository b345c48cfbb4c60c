// Package doctor diagnoses a running cluster and reports the most likely cause first.
//
// It examines every member, finds out why a node does not respond, and reads each
// node's metrics twice. A check that cannot run is itself a finding. The package
// changes nothing in the cluster.
package doctor

import (
	"context"
	"slices"
	"sync"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/cmd/internal/admin"
)

// Node holds the observations about one node.
type Node struct {
	admin.Node
	// Silence explains why Status is nil.
	Silence Silence
	// ClosedPorts is examined only if Status is set.
	ClosedPorts []ClosedPort
	// Metrics holds the node's metrics. If it is nil, MetricsErr is the reason.
	Metrics    *Metrics
	MetricsErr error
	// Keys lists the cluster's keys, or KeysErr is the reason why it cannot. Only one
	// node is asked.
	Keys    []*edgereelv1.TrustKey
	KeysErr error
	// WideTokens lists the tokens that have a brand's name but read every brand. It is set
	// on the same node as Keys.
	WideTokens    []*edgereelv1.IssuedToken
	WideTokensErr error
	// Jackpots is also set on that node.
	Jackpots    *edgereelv1.ListJackpotsResponse
	JackpotsErr error
	// GameStops, too, is set on that node.
	GameStops    *edgereelv1.ListGameStopsResponse
	GameStopsErr error
	// Backup is a voter's view of the backup, or BackupErr is the reason why it is unknown.
	// Both are nil for an edge.
	Backup    *edgereelv1.GetBackupResponse
	BackupErr error
	// Rebalance is set on one node while a rebalance is running.
	Rebalance *edgereelv1.GetPlacementResponse
}

const (
	// responseTimeout limits each request to a node. interval is the time between the
	// two readings of its metrics.
	responseTimeout = 3 * time.Second
	interval        = 3 * time.Second
)

// Look examines all members of a cluster.
func Look(ctx context.Context, c *admin.Client) []Node {
	nodes := make([]Node, len(c.Nodes))
	var work sync.WaitGroup
	for i, n := range c.Nodes {
		nodes[i].Node = n
		work.Go(func() { nodes[i].Metrics, nodes[i].MetricsErr = readMetrics(ctx, c, n) })
		if len(n.Status.GetShards()) > 0 || n.Status != nil && slices.Contains(c.View().Member(n.Name).GetRoles(), "voter") {
			work.Go(func() { nodes[i].Backup, nodes[i].BackupErr = readBackup(ctx, c, n.Name) })
		}
		if n.Err != nil {
			work.Go(func() { nodes[i].Silence = whySilent(ctx, n.API, c.Roots, n.Err) })
		} else {
			work.Go(func() { nodes[i].ClosedPorts = findClosedPorts(ctx, n) })
		}
	}
	if i := slices.IndexFunc(c.Nodes, func(n admin.Node) bool { return n.Status != nil }); i >= 0 {
		work.Go(func() { nodes[i].Jackpots, nodes[i].JackpotsErr = readJackpots(ctx, c) })
		work.Go(func() { nodes[i].GameStops, nodes[i].GameStopsErr = readGameStops(ctx, c) })
		nodes[i].Keys, nodes[i].KeysErr = readKeys(ctx, c, c.Nodes[i].Name)
		within, cancel := context.WithTimeout(ctx, responseTimeout)
		defer cancel()
		nodes[i].Rebalance = c.Rebalance(within)
		nodes[i].WideTokens, nodes[i].WideTokensErr = readWideTokens(ctx, c)
	}
	work.Wait()
	for i, n := range nodes {
		if n.Metrics != nil && n.Metrics.status != nil { // the leaders have had time to notice a change
			nodes[i].Status = n.Metrics.status
		}
	}
	return nodes
}

// View returns the status of the nodes that responded.
func View(nodes []Node) (v admin.View) {
	for _, n := range nodes {
		if n.Status != nil {
			v = append(v, n.Status)
		}
	}
	return v
}
