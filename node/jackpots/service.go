// Package pots connects the shards' jackpot counters and claims to the pots in the registry, and
// serves the pots to players and staff.
//
// The registry's leader counts the shards' contributions. Every other node asks it how long ago it
// last did, and nodes without a replica also fetch the pots. Nothing runs until there is a pool.
package jackpots

import (
	"context"
	"log/slog"
	"slices"
	"sync/atomic"
	"time"

	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/node/mesh/meshcall"
	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/node/telemetry"
	"github.com/edgereel/edgereel/wallet"
)

const (
	countEvery  = 5 * time.Second
	followEvery = time.Second
	// staleAfter leaves a page time to poll within the 30 seconds that GLI-19 allows a display.
	staleAfter    = 20 * time.Second
	callTimeout   = time.Second
	commitTimeout = 3 * time.Second
	// recountTimeout covers the call to the registry's leader, its calls to the shards, and its commit.
	recountTimeout = 2*callTimeout + commitTimeout
)

// Config configures a Service.
type Config struct {
	Cluster, Node string
	Registry      *registry.Service
	Mesh          meshcall.Mesh
	// Shards lists the shards that have wallets, and Voters the other voters that are alive.
	Shards func() []uint32
	Voters func() []string
	// Reports returns the reports of the shards that this node leads.
	Reports func() []wallet.JackpotReport
	// Fenced reports whether the cluster must not write, and ByToken whether it requires approvals by token.
	Fenced, ByToken func() bool
	// OnStep may be nil. See node.Options.OnJackpotStep.
	OnStep  func(ctx context.Context, step string, shard uint32)
	Metrics *telemetry.Metrics
	Now     func() time.Time
	Log     *slog.Logger
}

// Service runs on every node. It is safe for concurrent use.
type Service struct {
	cfg Config
	// counted is when this node's pots last included every shard. It is nil until there is a pool.
	counted atomic.Pointer[time.Time]
	// source is the leader from which this node last heard, which may be itself.
	source atomic.Pointer[string]
}

// New returns a Service. The caller must start [Service.Run].
func New(cfg Config) *Service {
	s := &Service{cfg: cfg}
	s.source.Store(new(""))
	return s
}

// Run keeps the pots up to date until ctx ends.
func (s *Service) Run(ctx context.Context) {
	for state, changed := s.cfg.Registry.Changed(); !hasPools(state); state, changed = s.cfg.Registry.Changed() {
		select {
		case <-changed:
		case <-ctx.Done():
			return
		}
	}
	s.counted.CompareAndSwap(nil, new(time.Now()))
	var due time.Time
	for running := true; running; running = wait.Next(ctx, followEvery) {
		var err error
		if !s.cfg.Registry.Leads() {
			err = s.follow(ctx, false)
		} else if now := time.Now(); now.After(due) || !s.isOpen() {
			s.source.Store(&s.cfg.Node)
			due = now.Add(countEvery - followEvery/2)
			err = s.count(ctx)
		}
		if err != nil {
			s.cfg.Log.DebugContext(ctx, "the jackpots were not updated", "error", err)
		}
		s.publish()
	}
}

// hasPools reports whether any operator has ever had a pool.
func hasPools(state *registry.State) bool {
	return state.Pots().Seq > 0 || slices.ContainsFunc(state.Operators(), func(o *wallet.Operator) bool { return o.Settings.JackpotCluster != "" })
}

func (s *Service) isOpen() bool { return s.cfg.Registry.State().Jackpots().Cluster == s.cfg.Cluster }

func (s *Service) age() time.Duration {
	if at := s.counted.Load(); at != nil {
		return time.Since(*at)
	}
	return 0
}

// stale reports whether the pots may be too old to show. Until a restarted node finds a leader, its
// pots may be as old as the last operation in its registry.
func (s *Service) stale() bool {
	unconfirmed := *s.source.Load() == "" && !s.cfg.Registry.Leads()
	return s.age() > staleAfter || unconfirmed && s.cfg.Now().Sub(time.UnixMilli(s.cfg.Registry.State().AtMS())) > staleAfter
}

func (s *Service) publish() {
	state := s.cfg.Registry.State()
	s.cfg.Metrics.JackpotAge(s.age())
	for _, profile := range state.Operators() {
		if profile.Settings.JackpotCluster != "" {
			s.cfg.Metrics.JackpotsHeld(profile.Operator, len(profile.Jackpots()) > 0 && profile.JackpotsHeld(s.cfg.Cluster))
		}
	}
	for _, pot := range state.Jackpots().Pots {
		s.cfg.Metrics.JackpotFund(pot.ID.Operator, pot.ID.Pool, pot.ID.Currency, pot.ID.Tier, pot.FundMinor())
	}
}
