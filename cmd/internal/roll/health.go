package roll

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/cmd/internal/admin"
	"github.com/edgereel/edgereel/node/shards/placement"
)

const (
	askTime = 3 * time.Second
	// registry is the pseudo shard ID that stands for the release registry in maps
	// indexed by shard.
	registry = 0
)

// node holds one node's status and metrics.
type node struct {
	*edgereelv1.StatusResponse

	metrics []*edgereelv1.Metric
	caller  Caller
	// down is the error if the node did not respond. In that case the status holds
	// only its name.
	down error
	// stopped marks an edge that is not running, which blocks nothing.
	stopped bool
}

func (n node) isDown() bool { return n.down != nil && !n.stopped }

type nodes []node

// awaitHealthy waits until the cluster can tolerate a node restart. It first waits
// until the nodes pass the caller's check, and notes each shard's highest sequence
// number. It then waits for every replica to reach its shard's number.
func (r *Roll) awaitHealthy(ctx context.Context, w retryPolicy, serve func(nodes) error) (all nodes, err error) {
	var heads map[uint32]uint64
	leastLag, snapshots := uint64(math.MaxUint64), admin.Snapshots{}
	err = w.until(ctx, func() (err error) {
		if all, err = r.ask(ctx); err == nil {
			err = serve(all)
		}
		if err != nil {
			heads = nil
			return err
		}
		if err = cmp.Or(all.check(), all.checkVerdicts()); err == nil {
			if heads == nil {
				heads = all.heads()
			}
			err = all.agree(ctx, heads)
		}
		// The lag grows during a snapshot, so the entries after it are measured from there.
		if lag := all.lag(); err != nil && (all.advance(snapshots) || lag < leastLag) {
			leastLag = lag
			return gainingError{err}
		}
		return err
	})
	return all, err
}

func (r *Roll) ask(ctx context.Context) (all nodes, _ error) {
	for _, caller := range r.Nodes {
		silent := node{StatusResponse: &edgereelv1.StatusResponse{Node: caller.Name()}, caller: caller, down: fmt.Errorf("%s is not serving", caller.Name())}
		if slices.Contains(r.stopped, caller.Name()) {
			all = append(all, silent) // markStopped learns from gossip when it is back
			continue
		}
		limited, cancel := context.WithTimeout(ctx, askTime)
		status, err := caller.Status(limited)
		cancel()
		if client.CodeOf(err) == "wrong_role" {
			return nil, fmt.Errorf("%s rejects the token: it needs the admin role: %w", caller.Name(), err)
		}
		if err != nil {
			if silent.down = fmt.Errorf("%w (see its log): %w", silent.down, err); refused(err) {
				return nil, silent.down
			}
			all = append(all, silent)
			continue
		}
		if err := (node{StatusResponse: status}).checkAge(); err != nil {
			return nil, err
		}
		told, err := caller.Telemetry(ctx)
		if err != nil {
			return nil, fmt.Errorf("%s returned no metrics: %w", caller.Name(), err)
		}
		all = append(all, node{StatusResponse: status, metrics: told.GetMetrics(), caller: caller})
	}
	r.markStopped(all)
	return all, nil
}

// serve returns the error of the first node that is down, or nil if all are up.
func (all nodes) serve() error {
	if i := slices.IndexFunc(all, node.isDown); i >= 0 {
		return all[i].down
	}
	return nil
}

// serveWith returns an error unless all nodes are up and the named node runs the given
// release.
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
		// Fail immediately. The node replaces a diverged replica automatically, so
		// waiting would hide the problem.
		if n.total("edgereel_replica_differs") > 0 {
			return finalError{fmt.Errorf("a replica of %s has diverged: run `edgereel doctor` for details", n.GetNode())}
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

// checkVerdicts returns an error unless the leaders can do without any one voter. A voter that is
// down is the next to be restarted, so it is enough that the others are healthy.
func (all nodes) checkVerdicts() error {
	v := all.view()
	for _, u := range v.Health().Unhealthy {
		if v.Status(u.Node) != nil {
			return errors.New(u.String())
		}
	}
	verdicts := v.Verdicts()
	for _, group := range slices.Sorted(maps.Keys(verdicts)) {
		if needed := verdicts[group].GetNeededNodes(); len(needed) > 0 && all.serve() == nil {
			return fmt.Errorf("%s would stop without %s: run `edgereel doctor`", placement.GroupName(group), needed[0])
		}
	}
	return nil
}

// keepsRegistry reports whether the node is a voter of the release registry.
func (n node) keepsRegistry() bool { return slices.Contains(n.GetRegistry().GetVoters(), n.GetNode()) }

// knows returns the voters and live members that the node reports.
func (n node) knows() []string {
	// A decommissioned voter may still be running.
	names := slices.DeleteFunc(n.alive(), func(name string) bool { return slices.Contains(n.GetRevokedNodes(), name) })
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
		return finalError{fmt.Errorf("no key provider of %s responds, so the node could not restart: see `edgereel node wrap`", n.GetNode())}
	}
	for _, m := range n.metrics {
		// node.yaml may already have settings that only the next release knows.
		if l := m.GetLabels(); m.GetName() == "edgereel_file_unusable" && l["stops_start"] == "true" && l["setting"] != "node.yaml" {
			return finalError{fmt.Errorf("%s cannot load the files of %s, so it could not restart: see `edgereel doctor`", n.GetNode(), l["setting"])}
		}
	}
	for _, s := range n.GetShards() {
		switch {
		case len(s.GetVoters()) > 0 && len(s.GetVoters()) < 3:
			return finalError{fmt.Errorf("shard %d has %d voters and would lose its quorum during a restart: invite another voter", s.GetShard(), len(s.GetVoters()))}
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
			return fmt.Errorf("module %.12s is not loaded: %s", m.GetDigest(), cmp.Or(m.GetTrouble(), "the node is still fetching or verifying it"))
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

// lag returns the number of operations that the shards' replicas lack in all.
func (all nodes) lag() (ops uint64) {
	heads := all.heads()
	for _, n := range all {
		for _, s := range n.GetShards() {
			ops += heads[s.GetShard()] - s.GetShardSeq()
		}
	}
	return ops
}

// advance reports whether any snapshot transfer has made progress.
func (all nodes) advance(snapshots admin.Snapshots) (advanced bool) {
	for group, verdict := range all.view().Verdicts() {
		for _, voter := range verdict.GetVoters() {
			p := voter.GetCatchUp()
			advanced = snapshots.Advance(group, voter.GetNode(), p.GetSnapshotBytes(), p.GetSnapshotRemainingBytes()) || advanced
		}
	}
	return advanced
}

// agree checks that every replica has reached its Raft group's target sequence number,
// heads[shard]. It also checks that the replicas of each shard have identical chain
// hashes at that number.
func (all nodes) agree(ctx context.Context, heads map[uint32]uint64) error {
	type said struct{ node, hash string }
	last := map[uint32]said{}
	for _, n := range all {
		if n.keepsRegistry() && n.GetRegistry().GetRegistrySeq() < heads[registry] {
			return fmt.Errorf("%s is catching up in the registry", n.GetNode())
		}
		for _, s := range n.GetShards() {
			shard, seq := s.GetShard(), max(heads[s.GetShard()], 1)
			if s.GetShardSeq() < seq {
				return fmt.Errorf("%s is catching up in shard %d", n.GetNode(), shard)
			}
			hash, err := n.caller.HashAt(ctx, shard, seq)
			if err != nil {
				return fmt.Errorf("%s returned no hash for shard %d: %s", n.GetNode(), shard, err.Error()) // the journal may lag briefly; wrapping with %w could prevent a retry
			}
			if other, seen := last[shard]; seen && other.hash != hash {
				return finalError{fmt.Errorf("%s and %s differ in shard %d at sequence %d", other.node, n.GetNode(), shard, seq)}
			}
			last[shard] = said{n.GetNode(), hash}
		}
	}
	return nil
}

// sums returns the totals of a metric, grouped by one label.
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
