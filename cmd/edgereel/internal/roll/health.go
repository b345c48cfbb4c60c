package roll

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

const askTime = 3 * time.Second

// ownFaults are the refusals that no caller and no planned move causes.
var ownFaults = []string{"internal", "bad_seed", "no_leader", "unavailable", "disk_full"}

// node is what one node has said of itself. The first release gives no metrics.
type node struct {
	*edgereelv1.StatusResponse

	metrics []*edgereelv1.Metric
	hashAt  func(ctx context.Context, shard uint32, seq uint64) (string, error)
}

type nodes []node

// calm waits until the cluster can spare a node: all serve, and every replica has applied
// what any had when all first answered. restarted has to run the new release.
func (r *Roll) calm(ctx context.Context, restarted string) (all nodes, err error) {
	var heads map[uint32]uint64
	err = r.until(ctx, func() (err error) {
		if all, err = r.ask(ctx, restarted); err != nil {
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

func (r *Roll) ask(ctx context.Context, restarted string) (all nodes, _ error) {
	for _, caller := range r.Nodes {
		limited, cancel := context.WithTimeout(ctx, askTime)
		status, err := caller.Status(limited)
		cancel()
		if err != nil {
			return nil, fmt.Errorf("%s does not serve (its log says why; `edgereel cluster login` drops an edge that is gone): %w", caller.Name(), err)
		}
		if caller.Name() == restarted && status.GetVersion() != r.To {
			return nil, fmt.Errorf("%s runs %s, not %s", restarted, status.GetVersion(), r.To)
		}
		told, err := caller.Telemetry(ctx)
		if err != nil && !firstRelease(err) {
			return nil, fmt.Errorf("%s gives no metrics: %w", caller.Name(), err)
		}
		all = append(all, node{status, told.GetMetrics(), caller.HashAt})
	}
	return all, nil
}

func (all nodes) check() error {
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

// knows lists the voters and the live nodes.
func (n node) knows() (names []string) {
	for _, s := range n.GetShards() {
		names = append(names, s.GetVoters()...)
	}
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
		for _, s := range n.GetShards() {
			shard, seq := s.GetShard(), max(heads[s.GetShard()], 1)
			if s.GetShardSeq() < seq {
				return fmt.Errorf("%s catches up in shard %d", n.GetNode(), shard)
			}
			hash, err := n.hashAt(ctx, shard, seq)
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

// refusedSince finds rounds that failed by the cluster's fault. A leader that goes home
// causes other refusals, which clients repeat.
func (all nodes) refusedSince(before nodes) error {
	for i, n := range all {
		now, then := n.sums("edgereel_refusals_total", "code"), before[i].sums("edgereel_refusals_total", "code")
		for _, code := range ownFaults {
			if now[code] > then[code] {
				return fmt.Errorf("%s has refused %d calls with %s", n.GetNode(), now[code]-then[code], code)
			}
		}
		if now, then := n.sums("edgereel_incidents_total", "")[""], before[i].sums("edgereel_incidents_total", "")[""]; now > then {
			return fmt.Errorf("%d game steps have failed on %s", now-then, n.GetNode())
		}
	}
	return nil
}
