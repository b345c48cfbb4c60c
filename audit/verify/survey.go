package verify

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/audit/history"
	"github.com/edgereel/edgereel/client"
)

// meetTime is the timeout for a node's first response, so that a frozen node is
// quickly reported as unreachable.
const meetTime = 5 * time.Second

// replica holds the latest position and chain hash that one node reported for each of
// its shards. Only one goroutine at a time writes it.
type replica struct {
	node  Node
	heads map[uint32]*edgereelv1.ShardHead
	// others lists the shards of which the node has no replica.
	others []uint32
	// pots are those in its registry. restoring is true if they are still those from before a restore.
	pots      []*edgereelv1.JackpotAccount
	restoring bool
}

// barrier returns, for each shard in the history, the sequence number that a replica
// must reach before it is verified. It gets the number from a linearizable wallet
// read, which reflects every operation acknowledged earlier. Without this step, a
// replica that has not yet learned of a dead leader's last commits would appear to
// have lost them.
//
// Some access tokens, such as an auditor's, may not read wallets. barrier then uses
// the highest acknowledged sequence number in the history. In that case, losing the
// last operations makes verification return an error instead of a report, because no
// replica reaches the number.
func barrier(ctx context.Context, cfg Config) (map[uint32]uint64, error) {
	goal := map[uint32]uint64{}
	if cfg.Copies != nil {
		return goal, nil
	}
	operator := cfg.Client.Operator(cfg.Token)
	for i := range cfg.History {
		r := &cfg.History[i]
		if r.Effect != history.Applied || !r.Mutating() {
			continue
		}
		if _, done := goal[r.Shard]; done {
			continue
		}
		found, err := operator.GetWallet(ctx, r.Wallet, false)
		if code := client.CodeOf(err); code == "wrong_role" || code == "wrong_operator" {
			goal[r.Shard] = lastAcknowledged(cfg.History, r.Shard)
			continue
		}
		if err != nil {
			return nil, fmt.Errorf("read shard %d through its log to find its latest committed sequence: %w", r.Shard, err)
		}
		goal[r.Shard] = found.GetPosition().GetShardSeq()
	}
	return goal, nil
}

func lastAcknowledged(records []history.Record, shard uint32) (seq uint64) {
	for i := range records {
		if r := &records[i]; r.Shard == shard && r.Effect == history.Applied {
			seq = max(seq, r.ShardSeq)
		}
	}
	return seq
}

// reached checks that at least one replica of each shard has reached its goal
// sequence.
func reached(goal map[uint32]uint64, replicas []*replica) error {
	for shard, seq := range goal {
		if !slices.ContainsFunc(replicas, func(r *replica) bool { return r.heads[shard].GetShardSeq() >= seq }) {
			return fmt.Errorf("no node that answered has shard %d up to %d yet: try again when more nodes are back; if all voters are up and this persists, acknowledged operations are missing", shard, seq)
		}
	}
	return nil
}

// survey asks every node for its latest sequence number in each shard, and raises
// goal[shard] to the highest one. It then waits up to cfg.CatchUp for lagging replicas
// to reach that number.
func survey(ctx context.Context, cfg Config, nodes []Node, goal map[uint32]uint64, report *Report) ([]*replica, error) {
	replicas := make([]*replica, len(nodes))
	errs := make([]error, len(nodes))
	var asking sync.WaitGroup
	for i, node := range nodes {
		asking.Go(func() {
			ctx, cancel := context.WithTimeout(ctx, meetTime)
			defer cancel()
			replicas[i], errs[i] = meet(ctx, node)
		})
	}
	asking.Wait()
	for i, node := range nodes {
		if errs[i] != nil {
			report.Unreachable = append(report.Unreachable, node.Name())
			continue
		}
		report.Nodes = append(report.Nodes, node.Name())
	}
	replicas = slices.DeleteFunc(replicas, func(r *replica) bool { return r == nil })
	if len(replicas) == 0 {
		return nil, fmt.Errorf("%w: %w", ErrNoNode, errors.Join(errs...))
	}
	for _, r := range replicas {
		for shard, head := range r.heads {
			goal[shard] = max(goal[shard], head.GetShardSeq())
		}
		for _, shard := range r.others {
			if _, known := goal[shard]; !known {
				goal[shard] = 0
			}
		}
	}
	if cfg.Copies != nil {
		return replicas, nil // offline copies cannot catch up
	}
	for _, r := range replicas {
		asking.Go(func() { r.catchUp(ctx, goal, cfg.CatchUp) })
	}
	asking.Wait()
	return replicas, nil
}

func meet(ctx context.Context, node Node) (*replica, error) {
	r := &replica{node: node}
	if err := r.refresh(ctx); err != nil {
		return nil, fmt.Errorf("node %s: %w", node.Name(), err)
	}
	return r, nil
}

func (r *replica) refresh(ctx context.Context) error {
	shards, err := r.node.GetShards(ctx)
	if err != nil {
		return err
	}
	r.heads, r.others = map[uint32]*edgereelv1.ShardHead{}, shards.GetOtherShards()
	r.pots, r.restoring = shards.GetJackpots(), shards.GetJackpotsRestoring()
	for _, head := range shards.GetShards() {
		r.heads[head.GetShard()] = head
	}
	return nil
}

// catchUp waits until r reaches the target sequence number of each shard, or the time
// limit expires. A timeout is not an error: a lagging replica is verified up to its
// own last operation.
func (r *replica) catchUp(ctx context.Context, goal map[uint32]uint64, limit time.Duration) {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	pause := time.NewTicker(200 * time.Millisecond)
	defer pause.Stop()
	for r.behind(goal) {
		select {
		case <-ctx.Done():
			return
		case <-pause.C:
		}
		before := r.heads
		if r.refresh(ctx) != nil {
			r.heads = before
		}
	}
}

func (r *replica) behind(goal map[uint32]uint64) bool {
	for shard, head := range r.heads {
		if head.GetShardSeq() < goal[shard] {
			return true
		}
	}
	return false
}

func shardsOf(replicas []*replica) []uint32 {
	var shards []uint32
	for _, r := range replicas {
		for shard := range r.heads {
			shards = append(shards, shard)
		}
	}
	slices.Sort(shards)
	return slices.Compact(shards)
}

// since returns, for each shard, the sequence number of the earliest acknowledged
// write in the history.
func since(records []history.Record) map[uint32]uint64 {
	first := map[uint32]uint64{}
	for i := range records {
		r := &records[i]
		if r.Effect != history.Applied || !r.Mutating() || r.ShardSeq == 0 {
			continue
		}
		if at, ok := first[r.Shard]; !ok || r.ShardSeq < at {
			first[r.Shard] = r.ShardSeq
		}
	}
	return first
}
