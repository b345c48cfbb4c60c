package catalog

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/leader"
	"github.com/edgereel/edgereel/node/mesh/meshcall"
	"github.com/edgereel/edgereel/node/peers"
	"github.com/edgereel/edgereel/node/shards/replica"
	"github.com/edgereel/edgereel/wallet"
)

// MethodTallies is the mesh call that returns the game statistics of the shards a node leads.
const MethodTallies = "tallies"

// talliesTimeout limits how long Tallies waits for other nodes.
const talliesTimeout = 3 * time.Second

// Tallies collects each shard's round statistics for the canary watcher and for
// studios.
type Tallies struct {
	Config   *config.Config
	Replicas *replica.Set
	Roster   Roster
	Mesh     meshcall.Mesh
	Times    *leader.Times
	Now      func() time.Time
	Log      *slog.Logger
}

// Tallies returns the statistics of this node and of every live node that responds in
// time, sorted by node name.
func (ta *Tallies) Tallies(ctx context.Context, game string) []*edgereelv1.TalliesReply {
	request := &edgereelv1.TalliesRequest{Version: peers.WireVersion, Game: game}
	replies := askAll(ctx, ta, MethodTallies, request, func() *edgereelv1.TalliesReply { return ta.local(game, nil) })
	slices.SortFunc(replies, func(a, b *edgereelv1.TalliesReply) int { return strings.Compare(a.GetNode(), b.GetNode()) })
	return replies
}

// askAll returns the replies of the live nodes that respond in time, and then this node's own.
func askAll[T any, R interface {
	*T
	proto.Message
}](ctx context.Context, ta *Tallies, method string, request proto.Message, local func() R) []R {
	ctx, cancel := context.WithTimeout(ctx, talliesTimeout)
	defer cancel()
	others := ta.Roster.AlivePeers()
	replies := make([]R, len(others))
	var calls sync.WaitGroup
	for i, node := range others {
		calls.Go(func() {
			reply := R(new(T))
			if err := meshcall.Ask(ctx, ta.Mesh, node, method, request, reply); err != nil {
				ta.Log.DebugContext(ctx, "could not ask a node about its games", "peer", node, "method", method, "error", err)
				return
			}
			replies[i] = reply
		})
	}
	own := local()
	calls.Wait()
	return append(slices.DeleteFunc(replies, func(r R) bool { return r == nil }), own)
}

// Serve returns the statistics of the shards that this node leads, and the node's
// module evaluation times. Just after an election, the old and the new leader may both
// report a shard. The caller then uses the response with the higher sequence number.
func (ta *Tallies) Serve(body []byte) ([]byte, error) {
	var req edgereelv1.TalliesRequest
	if err := proto.Unmarshal(body, &req); err != nil {
		return nil, fmt.Errorf("read tallies request: %w", err)
	}
	if v := req.GetVersion(); v != peers.WireVersion {
		return nil, fmt.Errorf("unsupported tallies request version %d", v)
	}
	reply, err := proto.Marshal(ta.local(req.GetGame(), req.GetShards()))
	if err != nil {
		return nil, fmt.Errorf("encode tallies: %w", err)
	}
	return reply, nil
}

// local returns the statistics of the shards that this node leads. A non-empty game or
// shards argument restricts the result to that game or those shards.
func (ta *Tallies) local(game string, shards []uint32) *edgereelv1.TalliesReply {
	reply := &edgereelv1.TalliesReply{Version: peers.WireVersion, Node: ta.Config.Node}
	for _, s := range ta.Roster.Shards() {
		r := ta.Replicas.Get(s.ID)
		if r == nil || !r.Group.Leads() || len(shards) > 0 && !slices.Contains(shards, s.ID) {
			continue
		}
		reply.LedShards = append(reply.LedShards, s.ID)
		r.Group.View(func(sh *wallet.Shard) {
			if b, ok := sh.BuildsOf(game); ok {
				reply.Shards = append(reply.Shards, shardTallies(sh, &b))
			}
			if game != "" {
				return
			}
			for _, b := range sh.Builds() {
				reply.Shards = append(reply.Shards, shardTallies(sh, &b))
			}
		})
	}
	for _, t := range ta.Times.All(ta.Now()) {
		reply.Times = append(reply.Times, &edgereelv1.EvaluationTimes{
			ModuleDigest: t.Digest.String(), Steps: t.Steps, P50Ns: uint64(t.P50), P99Ns: uint64(t.P99),
		})
	}
	return reply
}

func shardTallies(sh *wallet.Shard, b *wallet.GameBuilds) *edgereelv1.ShardTallies {
	head := sh.Head()
	m := &edgereelv1.ShardTallies{Shard: head.Shard, ShardSeq: head.Seq, Game: b.Game, Release: shardRelease(head.Shard, b), CanaryQuarantined: b.CanaryQuarantined}
	if slices.ContainsFunc(b.Pinned, func(pinned wallet.Build) bool { return slices.Contains(sh.Quarantined(), pinned.Digest) }) {
		m.Release.Quarantined = true
	}
	for _, t := range b.Tallies {
		m.Buckets = append(m.Buckets, bucketTally(t))
		m.Begun = append(m.Begun, bucketTally(sh.Begun(t.Digest, t.Mode)))
	}
	return m
}

func bucketTally(t wallet.Tally) *edgereelv1.BucketTally {
	return &edgereelv1.BucketTally{
		ModuleDigest: t.Digest.String(), Mode: t.Mode, Rounds: t.Rounds, Incidents: t.Incidents,
		ReturnX1000000: t.ReturnX1000000, Counts: t.Counts[:],
	}
}

// shardRelease describes a shard's builds of a game by version instead of by digest.
func shardRelease(shard uint32, b *wallet.GameBuilds) *edgereelv1.ShardRelease {
	m := &edgereelv1.ShardRelease{
		Shard: shard, LiveVersion: b.Live.Version, CanaryShareX10000: b.CanaryShareX10000,
		Enabled: b.Enabled && !b.Halted, Halted: b.Enabled && b.Halted, Quarantined: b.LiveQuarantined || b.CanaryQuarantined,
	}
	if b.Canary != nil {
		m.CanaryVersion = b.Canary.Version
	}
	for _, pinned := range b.Pinned {
		m.PinnedVersions = append(m.PinnedVersions, pinned.Version)
	}
	for _, t := range b.Tallies {
		version := b.Live.Version
		if b.Canary != nil && t.Digest == b.Canary.Digest {
			version = b.Canary.Version
		}
		for _, pinned := range b.Pinned {
			if t.Digest == pinned.Digest {
				version = pinned.Version
			}
		}
		m.Tallies = append(m.Tallies, &edgereelv1.ModeTally{
			Version: version, Mode: t.Mode, Rounds: t.Rounds, Incidents: t.Incidents, ReturnX1000000: t.ReturnX1000000,
		})
	}
	return m
}
