package consensus

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/hashicorp/raft"

	"github.com/edgereel/edgereel/storage/journal"
	"github.com/edgereel/edgereel/wallet"
)

// Offline is a shard's state and journal without a Raft group. A restore uses it to
// replay committed entries. It is not safe for concurrent use.
type Offline struct {
	// Shard may be read. Only Apply changes it.
	Shard *wallet.Shard

	journal *journal.Journal
	memory  wallet.Memory
	records []journal.Record
}

// NewOffline returns an empty shard. The journal must be empty or nil.
func NewOffline(journal *journal.Journal) *Offline {
	return &Offline{Shard: wallet.New(), journal: journal}
}

// OpenOffline loads a shard's snapshot and resets the journal to it. Sealed segments can be
// installed before or afterwards. If journal is nil, records are discarded.
func OpenOffline(snapshot io.Reader, journal *journal.Journal) (*Offline, error) {
	o := &Offline{journal: journal}
	img, err := readImage(snapshot, func(r io.Reader) (err error) {
		o.Shard, err = wallet.RestoreFrom(r)
		return err
	})
	if err == nil && journal != nil {
		err = journal.Restore(img.segments, img.tail)
	}
	if err != nil {
		return nil, fmt.Errorf("load the snapshot: %w", err)
	}
	return o, nil
}

// Apply applies one entry and journals its records.
func (o *Offline) Apply(entry []byte) ([]wallet.Result, error) {
	defer o.memory.Reset()
	out, err := o.Shard.ApplyIn(&o.memory, entry)
	if err != nil || o.journal == nil || len(out.Records) == 0 {
		return out.Results, err
	}
	o.records = o.records[:0]
	for _, r := range out.Records {
		o.records = append(o.records, journalRecord(r))
	}
	return out.Results, o.journal.Append(o.records)
}

// WriteSnapshot syncs the journal, which must not be nil, and writes a snapshot.
func (o *Offline) WriteSnapshot(ctx context.Context, w io.Writer) error {
	s := &snapshot{journal: o.journal, frozen: o.Shard.Freeze(), stop: ctx}
	defer s.Release()
	return s.write(&counted{w: w, stop: ctx})
}

// A seeded group starts at this position. It differs from that of an empty group's first
// entry, which Raft would otherwise take for the same state.
const seedIndex, seedTerm = 2, 2

// SeedSnapshotAt stores the snapshot from which a group starts. Every voter needs a copy of it, and
// an empty log on which SeedTermAt was called. A group that replaces an earlier one starts with at
// as its index and term, and for a new cluster's group at is 0.
func SeedSnapshotAt(snaps raft.SnapshotStore, at uint64, voters []string, write func(io.Writer) error) error {
	var members raft.Configuration
	for _, v := range voters {
		members.Servers = append(members.Servers, raft.Server{ID: raft.ServerID(v), Address: raft.ServerAddress(v)})
	}
	sink, err := snaps.Create(1, max(at, seedIndex), max(at, seedTerm), members, max(at, seedIndex), nil)
	if err != nil {
		return err
	}
	if err := write(sink); err != nil {
		return errors.Join(err, sink.Cancel())
	}
	return sink.Close()
}

// SeedTermAt sets the term that belongs to the snapshot of SeedSnapshotAt.
func SeedTermAt(store raft.StableStore, at uint64) error {
	return store.SetUint64([]byte(keyCurrentTerm), max(at, seedTerm))
}
