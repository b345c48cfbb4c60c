package plain

import (
	"context"
	"errors"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edgereel/edgereel/consensus/internal/strictraft"
	"github.com/edgereel/edgereel/internal/wait"
)

const (
	checkpointTimeout = 2 * time.Second
	checkpointPoll    = 20 * time.Millisecond
)

var errBehind = errors.New("this replica has not caught up with its leader")

// Checkpoint calls view between two commands, and returns the position of the committed
// entry after which the last call of view took place. It fails unless this replica has
// a leader and soon applies every command that is now in its log.
func (g *Group) Checkpoint(ctx context.Context, view func()) (index, term uint64, err error) {
	ctx, cancel := context.WithTimeout(ctx, checkpointTimeout)
	defer cancel()
	for last := g.raft.LastIndex(); ; {
		index, term, err = g.checkpointAfter(min(last, g.raft.LastIndex()), view)
		if !errors.Is(err, errBehind) || !wait.For(ctx, checkpointPoll) {
			return index, term, err
		}
	}
}

func (g *Group) checkpointAfter(last uint64, view func()) (index, term uint64, err error) {
	if err := g.machine.failure(); err != nil {
		return 0, 0, err
	}
	if g.Leader() == "" || g.raft.CommitIndex() == 0 {
		return 0, 0, errors.New("no leader is known")
	}
	at, err := strictraft.Locate(g.raft, g.cfg.Snapshots, func() strictraft.Position {
		g.machine.mu.Lock()
		defer g.machine.mu.Unlock()
		view()
		return g.machine.position
	})
	for ; err == nil && last > at.Index; last-- {
		var l raft.Log
		if err = g.Entry(last, &l); errors.Is(err, raft.ErrLogNotFound) {
			return at.Index, at.Term, nil // compacted, and therefore applied
		}
		if err == nil && l.Type == raft.LogCommand {
			err = errBehind
		}
	}
	return at.Index, at.Term, err
}

// Entry reads a log entry, or returns raft.ErrLogNotFound if it has been compacted.
// Only entries up to a checkpoint are known to be committed.
func (g *Group) Entry(index uint64, into *raft.Log) error { return g.cfg.Logs.GetLog(index, into) }

// EncodeSnapshot returns the group's snapshot for a result of Machine.Snapshot.
func (g *Group) EncodeSnapshot(state []byte) []byte { return encodeImage(g.cfg.Name, state) }
