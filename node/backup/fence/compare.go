package fence

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/consensus/plain"
	"github.com/edgereel/edgereel/node/backup"
	"github.com/edgereel/edgereel/storage/journal"
	"github.com/edgereel/edgereel/wallet"
)

// journalTimeout keeps a slow archive from delaying a shard's start.
const journalTimeout = time.Second

// verdict says whether a history includes the end of a backup. Voters exchange these values.
type verdict string

const (
	// undecided means that the question must be asked again.
	undecided verdict = ""
	includes  verdict = "includes"
	lacks     verdict = "lacks"
	// passed means that the history is longer, and can no longer be read at that position.
	passed verdict = "passed"
)

// Replica is this node's replica of a group: a [Shard] or a [Registry].
type Replica interface {
	Leader() string
	Leads() bool
	// compare judges the local state, which may be lagging, stale or diverged.
	compare(ctx context.Context, end backup.End) verdict
	// confirm succeeds if the local state has all that the group had committed before the call.
	confirm(ctx context.Context) error
}

// judge returns a verdict on the whole group. Only a leader that has just committed an entry can
// prove that something is missing, because an end that was read earlier must precede that entry.
func judge(ctx context.Context, r Replica, end backup.End) verdict {
	if r == nil || r.Leader() == "" {
		return undecided
	}
	if v := r.compare(ctx, end); v != lacks {
		return v
	}
	// A failed state machine passes a barrier without applying anything, but no longer leads.
	if !r.Leads() || r.confirm(ctx) != nil || !r.Leads() {
		return undecided
	}
	return r.compare(ctx, end)
}

// Shard is the [Replica] of a wallet shard.
type Shard struct {
	*consensus.Group

	Journal *journal.Journal
	// Go runs a read of the journal, which may outlast its comparison, in a goroutine that the node waits for.
	Go func(func())
}

// confirm submits a task that is refused. A refusal waits for a committed entry (PROTOCOL 20), and
// every failure to commit one is a *consensus.Error.
func (s Shard) confirm(ctx context.Context) error {
	barrier := &wallet.Refusal{Effect: wallet.NotApplied, Code: wallet.CodeUnknownWallet}
	_, err := s.Submit(ctx, consensus.Task{
		Priority: consensus.PriorityHigh,
		Prepare: func(context.Context, func(func(*wallet.Shard))) (wallet.Op, *wallet.Result, error) {
			return nil, nil, barrier
		},
	})
	if _, failed := errors.AsType[*consensus.Error](err); failed || !errors.Is(err, barrier) {
		return fmt.Errorf("confirm the leadership: %w", err)
	}
	_, err = s.ConfirmHead(ctx) // the leader alone may have diverged
	return err
}

func (s Shard) compare(ctx context.Context, end backup.End) verdict {
	st := s.Status()
	if st.Head.Seq < end.Seq || st.CommitIndex < end.Index {
		return lacks
	}
	byEntry := compareEntry(s.Entry, end)
	if byEntry == lacks {
		return lacks
	}
	if st.Head.Seq == end.Seq {
		return compareHash(st.Head.Hash, end)
	}
	if last, _ := s.Journal.Last(); last <= end.Seq {
		return undecided // the journal is written after the state
	}
	byJournal := make(chan verdict, 1)
	s.Go(func() {
		if next, err := s.Journal.Get(end.Seq + 1); err == nil {
			byJournal <- compareHash(next.Prev, end)
		} else {
			byJournal <- byEntry
		}
	})
	select {
	case v := <-byJournal:
		return v
	case <-time.After(journalTimeout):
		return byEntry
	case <-ctx.Done():
		return undecided
	}
}

// Registry is the [Replica] of the registry, which has no hash chain.
type Registry struct {
	*plain.Group

	Seq func() uint64
}

func (r Registry) confirm(ctx context.Context) error { return r.Members().Barrier(ctx) }

func (r Registry) compare(_ context.Context, end backup.End) verdict {
	if r.Seq() < end.Seq || r.Status().CommitIndex < end.Index {
		return lacks
	}
	return compareEntry(r.Entry, end)
}

func compareHash(own [32]byte, end backup.End) verdict {
	if hex.EncodeToString(own[:]) == end.Hash {
		return includes
	}
	return lacks
}

// compareEntry requires that the log is committed up to the end's index.
func compareEntry(get func(uint64, *raft.Log) error, end backup.End) verdict {
	switch own, found := backup.EntryDigest(get, end.Index); {
	case !found || end.EntryDigest == "":
		return passed
	case own == end.EntryDigest:
		return includes
	default:
		return lacks
	}
}
