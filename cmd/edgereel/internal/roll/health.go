package roll

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

const (
	askTime = 3 * time.Second
	// registry stands among the numbers of shards for the registry of releases.
	registry = 0
)

// node is what one node has said of itself. The first release gives no metrics.
type node struct {
	*edgereelv1.StatusResponse

	metrics []*edgereelv1.Metric
	caller  Caller
	// down is why it has said nothing. Only its name is known then.
	down error
}

func (n node) isDown() bool { return n.down != nil }

type nodes []node

// calm waits until the cluster can spare a node: serve finds nobody missing, and every
// replica has applied what any had when all first answered.
func (r *Roll) calm(ctx context.Context, w patience, serve func(nodes) error) (all nodes, err error) {
	var heads map[uint32]uint64
	err = w.until(ctx, func() (err error) {
		if all, err = r.ask(ctx); err == nil {
			err = serve(all)
		}
		if err != nil {
			heads = nil
			return err
		}
		if err := all.check(); err != nil {
			return err
		}
		if heads == nil {
			heads = all.heads()
		}
		return all.agree(ctx, heads)
	})
	return all, err
}

func (r *Roll) ask(ctx context.Context) (all nodes, _ error) {
	for _, caller := range r.Nodes {
		limited, cancel := context.WithTimeout(ctx, askTime)
		status, err := caller.Status(limited)
		cancel()
		if err != nil {
			err = fmt.Errorf("%s does not serve (its log says why; `edgereel cluster login` drops an edge that is gone): %w", caller.Name(), err)
			if refused(err) || slices.ContainsFunc(all, node.isDown) {
				return nil, cmp.Or(all.serve(), err)
			}
			all = append(all, node{StatusResponse: &edgereelv1.StatusResponse{Node: caller.Name()}, caller: caller, down: err})
			continue
		}
		told, err := caller.Telemetry(ctx)
		if err != nil && !firstRelease(err) {
			return nil, fmt.Errorf("%s gives no metrics: %w", caller.Name(), err)
		}
		all = append(all, node{StatusResponse: status, metrics: told.GetMetrics(), caller: caller})
	}
	return all, nil
}

// serve names a node that is down.
func (all nodes) serve() error {
	if i := slices.IndexFunc(all, node.isDown); i >= 0 {
		return all[i].down
	}
	return nil
}

// serveWith is serve where one node has to run a release.
func (all nodes) serveWith(name, release string) error {
	for _, n := range all {
		if n.GetNode() == name && !n.isDown() && n.GetVersion() != release {
			return fmt.Errorf("%s runs %s, not %s", name, n.GetVersion(), release)
		}
	}
	return all.serve()
}

func (all nodes) check() error {
	for _, n := range all {
		// Waiting would hide it: the node replaces such a replica by itself.
		if n.total("edgereel_replica_differs") > 0 {
			return finalError{fmt.Errorf("a replica of %s differs from the others: `edgereel doctor` says where", n.GetNode())}
		}
	}
	for _, n := range all {
		for _, name := range n.knows() {
			if !slices.ContainsFunc(all, func(listed node) bool { return listed.GetNode() == name }) {
				return finalError{fmt.Errorf("%s is not in the cluster file: start it, then run `edgereel cluster login`", name)}
			}
		}
		if err := n.check(); err != nil {
			return fmt.Errorf("%s: %w", n.GetNode(), err)
		}
	}
	return nil
}

// keepsRegistry is false for a node that knows the registry only by hearsay.
func (n node) keepsRegistry() bool { return slices.Contains(n.GetRegistry().GetVoters(), n.GetNode()) }

// knows lists the voters and the live nodes.
func (n node) knows() []string {
	names := n.alive()
	if n.keepsRegistry() {
		names = append(names, n.GetRegistry().GetVoters()...)
	}
	for _, s := range n.GetShards() {
		names = append(names, s.GetVoters()...)
	}
	return names
}

func (n node) alive() (names []string) {
	for _, m := range n.GetMembers() {
		if m.GetState() == "alive" {
			names = append(names, m.GetNode())
		}
	}
	return names
}

func (n node) check() error {
	if up := n.sums("edgereel_key_provider_up", "provider"); len(up) > 0 && slices.Max(slices.Collect(maps.Values(up))) == 0 {
		return finalError{fmt.Errorf("no key provider of %s answers, so it could not start again: see `edgereel node wrap`", n.GetNode())}
	}
	for _, s := range n.GetShards() {
		switch {
		case len(s.GetVoters()) > 0 && len(s.GetVoters()) < 3:
			return finalError{fmt.Errorf("shard %d has %d voters and would stop without one: invite another", s.GetShard(), len(s.GetVoters()))}
		case s.GetTrouble() != "":
			return fmt.Errorf("shard %d: %s", s.GetShard(), s.GetTrouble())
		case s.GetLeader() == "":
			return fmt.Errorf("shard %d has no leader", s.GetShard())
		}
	}
	if n.keepsRegistry() && n.GetRegistry().GetLeader() == "" {
		return errors.New("the registry has no leader")
	}
	for _, m := range n.GetModules() {
		if !m.GetLoaded() {
			return fmt.Errorf("module %.12s is not loaded: %s", m.GetDigest(), m.GetTrouble())
		}
	}
	return nil
}

func (n node) leads() (count int) {
	for _, s := range n.GetShards() {
		if s.GetLeader() == n.GetNode() {
			count++
		}
	}
	return count
}

func (all nodes) heads() map[uint32]uint64 {
	heads := map[uint32]uint64{}
	for _, n := range all {
		if n.keepsRegistry() {
			heads[registry] = max(heads[registry], n.GetRegistry().GetRegistrySeq())
		}
		for _, s := range n.GetShards() {
			heads[s.GetShard()] = max(heads[s.GetShard()], s.GetShardSeq())
		}
	}
	return heads
}

// agree compares the replicas' chains at heads.
func (all nodes) agree(ctx context.Context, heads map[uint32]uint64) error {
	type said struct{ node, hash string }
	last := map[uint32]said{}
	for _, n := range all {
		if n.keepsRegistry() && n.GetRegistry().GetRegistrySeq() < heads[registry] {
			return fmt.Errorf("%s catches up in the registry", n.GetNode())
		}
		for _, s := range n.GetShards() {
			shard, seq := s.GetShard(), max(heads[s.GetShard()], 1)
			if s.GetShardSeq() < seq {
				return fmt.Errorf("%s catches up in shard %d", n.GetNode(), shard)
			}
			hash, err := n.caller.HashAt(ctx, shard, seq)
			if err != nil {
				return fmt.Errorf("%s gives no hash of shard %d: %s", n.GetNode(), shard, err.Error()) // its journal may be a moment behind
			}
			if other, seen := last[shard]; seen && other.hash != hash {
				return finalError{fmt.Errorf("%s and %s differ in shard %d at sequence %d", other.node, n.GetNode(), shard, seq)}
			}
			last[shard] = said{n.GetNode(), hash}
		}
	}
	return nil
}

// sums adds a metric up by one of its labels.
func (n node) sums(name, label string) map[string]int64 {
	sums := map[string]int64{}
	for _, m := range n.metrics {
		if m.GetName() == name {
			sums[m.GetLabels()[label]] += m.GetValue()
		}
	}
	return sums
}

func (n node) total(name string) int64 { return n.sums(name, "")[""] }
