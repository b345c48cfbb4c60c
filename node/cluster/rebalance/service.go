// Package rebalance moves shards between voters, and implements PlacementService.
//
// A plan is part of the placement in the registry. The registry's leader carries it out,
// one idempotent step at a time, so any crash only delays it. Every voter runs a [Keeper],
// which opens and discards its replicas to match the placement.
package rebalance

import (
	"context"
	"log/slog"
	"sync/atomic"

	"github.com/edgereel/edgereel/node/cluster/members"
	"github.com/edgereel/edgereel/node/shards/placement"
)

// Config holds the dependencies of a Service. All fields are required.
type Config struct {
	Cluster *members.Service
	Planner placement.Planner
	// Route makes the router follow a placement.
	Route func(*placement.Placement)
	// Inherit copies the cluster's games and operators to a new shard. It is idempotent.
	Inherit func(ctx context.Context, shard uint32) error
	// CheckBackup returns an error if a change would make the backup incomplete.
	CheckBackup func(ctx context.Context, before, after *placement.Placement) error
	Log         *slog.Logger
}

// Service keeps this node's view of the placement current, and changes the placement.
type Service struct {
	Config
	node   string
	roster *members.Roster

	// learning is a lock that serializes updates of the view. It is held across I/O.
	learning chan struct{}
	// record is the newest recorded placement that this node knows, and cached is the one
	// on its disk. They are nil if there is none.
	record, cached atomic.Pointer[placement.Placement]
	// waiting says why the current move is not finished, on the node that carries it out.
	waiting atomic.Pointer[string]
}

// New returns a service that starts from the cached placement, which may be nil.
func New(cfg Config, cached *placement.Placement) *Service {
	s := &Service{Config: cfg, node: cfg.Cluster.Config.Node, roster: cfg.Cluster.Roster, learning: make(chan struct{}, 1)}
	s.record.Store(cached)
	s.cached.Store(cached)
	s.waiting.Store(new(string))
	s.Route(s.now())
	s.learn(s.roster.Registry.State().Placement())
	return s
}

func (s *Service) now() *placement.Placement { return s.roster.Placement.Now() }
