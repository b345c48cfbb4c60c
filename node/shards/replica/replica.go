package replica

import (
	"context"
	"errors"
	"sync"

	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/storage/journal"
)

// Replica is a node's open replica of one shard. mu guards closed and cancels.
type Replica struct {
	Shard uint32
	// AtStart is the state that the replica was opened with.
	AtStart State
	Journal *journal.Journal
	Group   *consensus.Group

	mu      sync.Mutex
	closed  bool
	cancels []context.CancelFunc
	tasks   sync.WaitGroup
}

// Go starts a long-running task that uses the replica. Close cancels the task's context
// and waits for it. Go returns false, and starts nothing, if Close has been called.
func (r *Replica) Go(ctx context.Context, task func(context.Context)) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.closed {
		return false
	}
	ctx, cancel := context.WithCancel(ctx)
	r.cancels = append(r.cancels, cancel)
	r.tasks.Go(func() { task(ctx) })
	return true
}

// Close stops the tasks, then the Raft group, and then the journal that it writes to.
func (r *Replica) Close() error {
	r.mu.Lock()
	r.closed = true
	for _, cancel := range r.cancels {
		cancel()
	}
	r.mu.Unlock()
	r.tasks.Wait()
	return errors.Join(r.Group.Close(), r.Journal.Close())
}
