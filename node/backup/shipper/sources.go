package shipper

import (
	"context"
	"encoding/hex"
	"io"
	"time"

	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/consensus/plain"
	"github.com/edgereel/edgereel/node/backup"
	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/node/shards/keyfiles"
	"github.com/edgereel/edgereel/storage/blobs"
	"github.com/edgereel/edgereel/storage/journal"
	"github.com/edgereel/edgereel/wallet"
)

// Shard is the [Source] of a wallet shard.
type Shard struct {
	*consensus.Group

	ID       uint32
	Journal  *journal.Journal
	KeyFiles keyfiles.Dir
	// Roots is needed once the journal has been pruned.
	Roots backup.Roots
	Now   func() time.Time
}

// Checkpoint implements [Source].
func (s Shard) Checkpoint(ctx context.Context) (backup.Position, error) {
	began := s.Now()
	at, err := s.Group.Checkpoint(ctx)
	return positionOf(at, began), err
}

// Snapshot implements [Source].
func (s Shard) Snapshot(ctx context.Context, upload func(backup.Manifest, func(io.Writer) error) error) error {
	began := s.Now()
	return s.Export(ctx, func(at consensus.Checkpoint, write func(io.Writer) error) error {
		return upload(backup.Manifest{Position: positionOf(at, began), SealedSeq: s.sealedSeq(at.Head.Seq)}, write)
	})
}

// Contradicts implements [Source].
func (s Shard) Contradicts(earlier backup.Position) bool {
	last, hash := s.Journal.Last()
	if last > earlier.Seq {
		next, err := s.Journal.Get(earlier.Seq + 1)
		if err != nil {
			return false
		}
		hash = next.Prev
	}
	return hex.EncodeToString(hash[:]) != earlier.Hash
}

// Applied implements [Source].
func (s Shard) Applied() uint64 { return s.Status().AppliedIndex }

// CanWait implements [Source]. Even an idle shard commits its voters' clock readings.
func (Shard) CanWait(command []byte) bool {
	entry, err := wallet.DecodeEntry(command)
	return err == nil && len(entry.Ops) == 1 && entry.Ops[0].Kind() == wallet.KindClock
}

func (s Shard) segmentRecords() uint64 { return uint64(s.Journal.SegmentRecords()) }

// sealedSeq returns the end of the last full segment up to seq.
func (s Shard) sealedSeq(seq uint64) uint64 { return seq - seq%s.segmentRecords() }

func positionOf(c consensus.Checkpoint, began time.Time) backup.Position {
	return backup.Position{Index: c.Index, Term: c.Term, Seq: c.Head.Seq, Hash: hex.EncodeToString(c.Head.Hash[:]), ToMS: c.Head.TimeMS, RestorePointMS: began.UnixMilli()}
}

// Registry is the [Source] of the registry.
type Registry struct {
	*plain.Group

	State func() *registry.State
	Blobs *blobs.Store
	Now   func() time.Time
}

// Checkpoint implements [Source].
func (r Registry) Checkpoint(ctx context.Context) (backup.Position, error) {
	at, _, err := r.current(ctx)
	return at, err
}

// Snapshot implements [Source].
func (r Registry) Snapshot(ctx context.Context, upload func(backup.Manifest, func(io.Writer) error) error) error {
	at, state, err := r.current(ctx)
	if err != nil {
		return err
	}
	encoded, err := state.Snapshot()
	if err != nil {
		return err
	}
	return upload(backup.Manifest{Position: at, SealedSeq: at.Seq}, func(out io.Writer) error {
		_, err := out.Write(r.EncodeSnapshot(encoded))
		return err
	})
}

// Contradicts implements [Source]. The registry has no hash chain to compare.
func (r Registry) Contradicts(earlier backup.Position) bool { return earlier.Seq > r.State().Seq() }

// Applied implements [Source].
func (r Registry) Applied() uint64 { return r.Status().AppliedIndex }

// CanWait implements [Source].
func (Registry) CanWait([]byte) bool { return false }

func (r Registry) current(ctx context.Context) (at backup.Position, state *registry.State, err error) {
	at.RestorePointMS = r.Now().UnixMilli()
	at.Index, at.Term, err = r.Group.Checkpoint(ctx, func() {
		state = r.State()
		at.Seq = state.Seq()
	})
	at.ToMS = r.Now().UnixMilli()
	return at, state, err
}
