package experiment

import (
	"context"
	"time"

	"github.com/edgereel/edgereel/chaos/verify"
	"github.com/edgereel/edgereel/internal/wait"
)

// copyTries is how often a node is asked for its whole ledger: one that has just
// come back may be busy.
const copyTries = 4

// copyLedgers writes down what every node says, once those that are behind had
// time to catch up.
func (r *run) copyLedgers(ctx context.Context, f folder) error {
	ctx, cancel := context.WithTimeout(ctx, copyLimit)
	defer cancel()
	r.cfg.Progress("copying the ledgers")
	if err := r.level(ctx); err != nil {
		return err
	}
	for _, name := range r.names() {
		var err error
		for range copyTries {
			if err = r.copyLedger(ctx, name, f.path(ledgerDir)); err == nil || !wait.For(ctx, lookEvery) {
				break
			}
		}
		if err != nil {
			// The others still tell what became of the money.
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

// level waits until all nodes that answer stand at the same sequences. One that
// does not get there within the limit is copied where it is: being behind is no
// fault of the ledger.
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
		if level || !wait.For(ctx, lookEvery) {
			return nil
		}
	}
}
