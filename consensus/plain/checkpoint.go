package plain

import (
	"errors"

	"github.com/hashicorp/raft"

	"github.com/edgereel/edgereel/consensus/internal/strictraft"
)

// Checkpoint calls view between two commands, and returns the position of the committed
// entry after which the last call of view took place. It fails unless this replica has
// a leader and has applied every command that was in its log.
func (g *Group) Checkpoint(view func()) (index, term uint64, err error) {
	if err := g.machine.failure(); err != nil {
		return 0, 0, err
	}
	last := g.raft.LastIndex()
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
			err = errors.New("this replica has not caught up with its leader")
		}
	}
	return at.Index, at.Term, err
}

// Entry reads a log entry, or returns raft.ErrLogNotFound if it has been compacted.
// Only entries up to a checkpoint are known to be committed.
func (g *Group) Entry(index uint64, into *raft.Log) error { return g.cfg.Logs.GetLog(index, into) }

// EncodeSnapshot returns the group's snapshot for a result of Machine.Snapshot.
func (g *Group) EncodeSnapshot(state []byte) []byte { return encodeImage(g.cfg.Name, state) }
