package monitor

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/node/shards/placement"
	"github.com/edgereel/edgereel/node/telemetry"
)

const (
	// upstreamCheck is the name of an edge's readiness check.
	upstreamCheck   = "leaders"
	upstreamEvery   = time.Second
	upstreamTimeout = 3 * time.Second
	// upstreamGrace is how long an edge node stays ready without reaching a leader, so
	// that an election does not take it out of service.
	upstreamGrace     = 5 * time.Second
	upstreamWarnEvery = time.Minute
)

var errNoUpstream = errors.New("this node reaches no shard's leader, so it can serve nobody")

// Upstream is the readiness check of a node without replicas. It passes while the node can
// call the leader of at least one shard. Upstream makes its own calls instead of
// observing client traffic, because a load balancer may send nothing to a node that is
// not ready. It is not safe for concurrent use.
type Upstream struct {
	Shards func() []placement.Shard
	// HasReplicas reports whether the checks of replicas make this one unnecessary.
	HasReplicas func() bool
	Roster      Roster
	Witness     consensus.Witness
	Ready       *telemetry.Probe
	Log         *slog.Logger
	// leader is the node that most recently responded as a shard's leader. The next
	// check asks it first.
	leader shardVoter
}

type shardVoter struct {
	shard uint32
	node  string
}

// Register adds the readiness check, which fails until Run reaches a leader.
func (u *Upstream) Register() {
	if !u.HasReplicas() {
		u.Ready.Set(upstreamCheck, errNoUpstream)
	}
}

// Run updates the readiness check until ctx is done.
func (u *Upstream) Run(ctx context.Context) {
	var warned time.Time
	for reached := time.Now(); ctx.Err() == nil; wait.For(ctx, upstreamEvery) {
		switch err := u.findLeader(ctx); {
		case err == nil:
			if !warned.IsZero() {
				u.Log.Info("this node reaches a leader and is ready")
			}
			reached, warned = time.Now(), time.Time{}
			u.Ready.Set(upstreamCheck, nil)
		case ctx.Err() == nil && time.Since(reached) >= upstreamGrace:
			if time.Since(warned) >= upstreamWarnEvery {
				warned = time.Now()
				u.Log.Warn("this node reaches no shard's leader and is not ready: check the voters and the network, and join it again if a CA rotation has locked it out", "error", err)
			}
			u.Ready.Set(upstreamCheck, fmt.Errorf("%w: %w", errNoUpstream, err))
		}
	}
}

// findLeader tries to reach the leader of any shard. It asks the last known leader,
// and then all voters in parallel. On failure, the error lists one cause per node.
func (u *Upstream) findLeader(ctx context.Context) error {
	if u.HasReplicas() || u.leader.node != "" && u.ask(ctx, u.leader) == nil {
		return nil
	}
	var voters []shardVoter
	for _, s := range u.Shards() {
		nodes := slices.Concat(s.Voters, u.Roster.VotersOf(s.ID, nil))
		slices.Sort(nodes)
		for _, node := range slices.Compact(nodes) {
			voters = append(voters, shardVoter{s.ID, node})
		}
	}
	errs := make([]error, len(voters))
	var calls sync.WaitGroup
	for i, v := range voters {
		calls.Go(func() { errs[i] = u.ask(ctx, v) })
	}
	calls.Wait()
	u.leader = shardVoter{}
	causes, seen := []error{errors.New("no voter responded as a leader")}, map[string]bool{}
	for i, v := range voters {
		if errs[i] == nil {
			u.leader = v
			return nil
		}
		if !seen[v.node] {
			causes, seen[v.node] = append(causes, errs[i]), true
		}
	}
	return errors.Join(causes...)
}

func (u *Upstream) ask(ctx context.Context, v shardVoter) error {
	ctx, cancel := context.WithTimeout(ctx, upstreamTimeout)
	defer cancel()
	return consensus.CheckLeader(ctx, u.Witness, v.node, v.shard)
}
