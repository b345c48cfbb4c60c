package feed

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"golang.org/x/sync/singleflight"

	"github.com/edgereel/edgereel/api"
	"github.com/edgereel/edgereel/node/audit"
	"github.com/edgereel/edgereel/storage/journal"
	"github.com/edgereel/edgereel/wallet"
)

const confirmTimeout = 2 * time.Second

// Group is a shard's Raft group.
type Group interface {
	View(fn func(*wallet.Shard))
	Freeze() *wallet.Frozen
	ConfirmHead(ctx context.Context) (uint64, error)
}

// Replica is one shard on this node. All of its streams share it.
type Replica struct {
	Group   Group
	Journal audit.Journal

	confirming singleflight.Group
	confirmed  atomic.Pointer[confirmation]
	epochs     atomic.Pointer[lineage]
}

type confirmation struct {
	seq uint64
	at  time.Time
}

// confirmedSeq returns the last sequence that may be sent. It asks the voters again even if
// nothing is new, so that the consumers of a partitioned voter move to another one.
func (r *Replica) confirmedSeq(ctx context.Context) (uint64, error) {
	last, _ := r.Journal.Last()
	if last == 0 {
		return 0, api.Refuse("unavailable", "this node's replica is still empty")
	}
	if c := r.confirmed.Load(); c != nil {
		if age := time.Since(c.at); age < pollInterval/2 || c.seq >= last && age < heartbeatInterval {
			return min(c.seq, last), nil
		}
	}
	seq, err, _ := r.confirming.Do("", func() (any, error) {
		shared, cancel := context.WithTimeout(context.WithoutCancel(ctx), confirmTimeout)
		defer cancel()
		seq, err := r.Group.ConfirmHead(shared)
		if err == nil {
			r.confirmed.Store(&confirmation{seq, time.Now()})
		}
		return seq, err
	})
	if err != nil {
		return 0, api.Refuse("unavailable", "%s", err)
	}
	return min(seq.(uint64), last), nil
}

func (r *Replica) hasOperator(name string) (ok bool) {
	r.Group.View(func(s *wallet.Shard) { _, ok = s.OperatorProfile(name) })
	return ok
}

// writtenOff returns the end of the written-off range that caused a read error.
func writtenOff(err error) (lastSeq uint64, ok bool) {
	if missing, ok := errors.AsType[*journal.MissingError](err); ok && missing.WrittenOff {
		return missing.Range.Last, true
	}
	return 0, false
}

// recordFrom returns the first record at or after seq that is neither pruned nor written off.
func (r *Replica) recordFrom(seq uint64) (journal.Record, error) {
	for seq = max(seq, audit.BoundaryOf(r.Journal).Seq+1); ; {
		rec, err := r.Journal.Get(seq)
		last, ok := writtenOff(err)
		if !ok {
			return rec, audit.ReadError(seq, err)
		}
		seq = last + 1
	}
}
