package experiment

import (
	"context"
	"time"

	"github.com/edgereel/edgereel/chaos/verify"
	"github.com/edgereel/edgereel/internal/util/wait"
)

// copyTries is the number of attempts to copy a node's ledger. A node that has just
// restarted may be busy.
const copyTries = 4

// copyLedgers waits for lagging replicas to catch up and then saves every node's
// ledger.
func (r *run) copyLedgers(ctx context.Context, f runDir) error {
	ctx, cancel := context.WithTimeout(ctx, copyLimit)
	defer cancel()
	r.cfg.Progress("copying the ledgers")
	if err := r.level(ctx); err != nil {
		return err
	}
	for _, name := range r.names() {
		var err error
		for range copyTries {
			if err = r.copyLedger(ctx, name, f.path(ledgerDir)); err == nil || !wait.For(ctx, pollInterval) {
				break
			}
		}
		if err != nil {
			// The copies from the other nodes can still be verified.
			r.event(Event{Kind: EventTrouble, Nodes: []string{name}, Text: err.Error()})
		}
	}
	return nil
}

func (r *run) copyLedger(ctx context.Context, name, dir string) error {
	node, err := r.client.Node(name, r.token)
	if err != nil {
		return err
	}
	return verify.Copy(ctx, dir, node)
}

// level waits until all responding nodes are at the same sequence in each shard. A
// timeout is not an error, because a lagging replica does not make the ledger wrong.
func (r *run) level(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, time.Duration(r.cfg.Scenario.Heal.Within))
	defer cancel()
	for {
		heads := map[uint32]map[uint64]bool{}
		for _, name := range r.names() {
			node, err := r.client.Node(name, r.token)
			if err != nil {
				return err
			}
			shards, err := node.GetShards(ctx)
			if err != nil {
				continue
			}
			for _, s := range shards.GetShards() {
				if heads[s.GetShard()] == nil {
					heads[s.GetShard()] = map[uint64]bool{}
				}
				heads[s.GetShard()][s.GetShardSeq()] = true
			}
		}
		level := len(heads) > 0
		for _, seqs := range heads {
			level = level && len(seqs) == 1
		}
		if level || !wait.For(ctx, pollInterval) {
			return nil
		}
	}
}
