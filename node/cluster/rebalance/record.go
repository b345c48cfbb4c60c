package rebalance

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/edgereel/edgereel/api"
	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/node/shards/placement"
)

const (
	followEvery   = time.Second
	changeTimeout = 10 * time.Second
	conflictPause = 50 * time.Millisecond
)

// Follow keeps the view and its cache up to date until ctx is done.
func (s *Service) Follow(ctx context.Context) {
	tick := time.NewTicker(followEvery)
	defer tick.Stop()
	for {
		state, changed := s.roster.Registry.Changed()
		s.learn(state.Placement())
		select {
		case <-ctx.Done():
			return
		case <-changed:
		case <-tick.C:
			if !s.roster.FollowsRegistry() && s.roster.RegistryLog != nil {
				_ = s.refresh(ctx) // the replica gets no updates, for example because the node is still joining
			}
		}
	}
}

// learn adopts a record unless this node knows a newer one. p may be nil.
func (s *Service) learn(p *placement.Placement) {
	s.learning <- struct{}{}
	defer func() { <-s.learning }()
	cfg, newer := s.Cluster.Config, s.isNewer(p)
	if newer {
		s.record.Store(p)
		s.Route(placement.Resolve(cfg, p))
	}
	if record := s.record.Load(); record != s.cached.Load() {
		if err := placement.WriteCache(cfg.Data, record); err == nil {
			s.cached.Store(record)
		} else if newer {
			s.Log.Error("could not store the placement; retrying", "error", err)
		}
	}
	if newer {
		s.roster.Placement.Set(placement.Resolve(cfg, p))
		s.roster.GossipReplicas()
	}
}

// isNewer ranks this cluster's records above those that it inherited in a recovery.
func (s *Service) isNewer(p *placement.Placement) bool {
	known, cluster := s.record.Load(), s.Cluster.Config.Cluster
	switch {
	case p == nil || known == nil:
		return p != nil
	case (p.Cluster == cluster) != (known.Cluster == cluster):
		return p.Cluster == cluster
	}
	return p.Seq > known.Seq
}

// refresh learns the placement from the other voters. It fails unless the registry's leader
// is among those that respond.
func (s *Service) refresh(ctx context.Context) error {
	nodes := []string{s.roster.Registry.Leader()}
	if !s.roster.FollowsRegistry() {
		nodes = s.roster.AlivePeers()
	}
	var current atomic.Bool
	var calls sync.WaitGroup
	for _, node := range nodes {
		calls.Go(func() {
			if res, err := s.ask(ctx, node, request{Op: opRecord}); err == nil {
				s.learn(res.Record)
				current.CompareAndSwap(false, res.Leads)
			}
		})
	}
	calls.Wait()
	if !current.Load() {
		return api.Refuse("registry_unavailable", "the registry has no leader")
	}
	return nil
}

// change commits an edit of the placement, with an event in the audit log unless action
// is empty. It starts over if another change comes first, and commits nothing if the edit
// has no effect.
func (s *Service) change(ctx context.Context, action, about string, edit func(*placement.Placement) error) error {
	ctx, cancel := context.WithTimeout(ctx, changeTimeout)
	defer cancel()
	for {
		if err := s.refresh(ctx); err != nil {
			return err
		}
		before := s.now()
		next := before.Clone()
		if err := edit(next); err != nil || same(before, next) {
			return err
		}
		next.Seq++
		if !before.Recorded() { // after a recovery, the cache may be ahead of the registry
			next.Seq = 1
			if inherited := s.roster.Registry.State().Placement(); inherited != nil && inherited.Cluster != next.Cluster {
				next.Seq += inherited.Seq
			}
		}
		_, err := s.roster.Registry.Submit(ctx, registry.Op{Person: "node " + s.node, Place: &registry.Place{Next: *next, Action: action, About: about}})
		refusal, refused := errors.AsType[*registry.Refusal](err)
		switch {
		case err == nil:
			s.learn(next)
			return nil
		case !refused:
			return api.RefuseWithHint("registry_undecided", "Retry the same request.", "the registry did not confirm the new placement")
		case refusal.Code != registry.CodeStale:
			return api.Refuse("invalid", "%s", refusal.Text)
		case !wait.For(ctx, conflictPause):
			return api.Refuse("registry_unavailable", "the placement keeps changing")
		}
	}
}

func same(a, b *placement.Placement) bool {
	x, errA := json.Marshal(a)
	y, errB := json.Marshal(b)
	return errA == nil && errB == nil && bytes.Equal(x, y)
}
