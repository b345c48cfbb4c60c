package experiment

import (
	"context"

	"github.com/edgereel/edgereel/audit/verify"
	"github.com/edgereel/edgereel/internal/wait"
)

// copyTries is the number of attempts to copy a node's ledger. A node that has just
// restarted may be busy.
const copyTries = 4

// copyLedgers saves every node's ledger.
func (r *run) copyLedgers(ctx context.Context, f runDir) {
	ctx, cancel := context.WithTimeout(ctx, copyLimit)
	defer cancel()
	r.cfg.Progress("copying the ledgers")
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
}

func (r *run) copyLedger(ctx context.Context, name, dir string) error {
	node, err := r.client.Node(name, r.token)
	if err != nil {
		return err
	}
	if in := r.existing(); in != nil {
		return verify.Copy(ctx, dir, ledgerTail{node, in.startSeq})
	}
	return verify.Copy(ctx, dir, node)
}
