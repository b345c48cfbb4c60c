package consensus

import (
	"errors"
	"fmt"
	"io"

	"github.com/hashicorp/raft"

	"github.com/edgereel/edgereel/storage"
	"github.com/edgereel/edgereel/wallet"
)

// stopSpanMS is how much older than the journal's last entry one may be that a stop left out.
const stopSpanMS = 5000

// BehindGap finds the records that an earlier build journaled while it stopped, behind
// entries that it left out. The log has those entries, so a journal that is cut before
// these records is written again as after a loss of power.
//
// It names them only where the gap explains everything: this build gives the same chain up
// to it, and without the entries left out the same chain to the journal's end, which is
// a moment later. Any other difference, and whatever cannot be read, is an error. A journal
// that follows its log gives neither.
//
// The replica must not be open. It takes as long as a start, twice that where they differ.
func BehindGap(logs raft.LogStore, snapshots raft.SnapshotStore, journal *storage.Journal) ([]storage.Record, error) {
	r := rehearsal{logs, snapshots, journal}
	if last, _ := journal.Last(); last == 0 {
		return nil, nil
	}
	gap, err := r.run(func(*raft.Log, uint64) (bool, error) { return true, nil })
	if gap == nil {
		return nil, err
	}
	first, err := wallet.DecodeEntry(gap.Data)
	if err != nil {
		return nil, fmt.Errorf("read entry %d: %w", gap.Index, err)
	}
	var from uint64
	other, err := r.run(func(l *raft.Log, next uint64) (bool, error) {
		if l.Index <= gap.Index {
			from = next
			return l.Index < gap.Index, nil
		}
		return r.journaled(l, next, first.StampMS+stopSpanMS)
	})
	if other != nil {
		err = fmt.Errorf("so does entry %d", other.Index)
	}
	if err != nil {
		return nil, fmt.Errorf("entry %d gives other records than the journal has, and no gap explains it: %w", gap.Index, err)
	}
	var wrong []storage.Record
	for last, _ := journal.Last(); from <= last; from++ {
		rec, err := journal.Get(from)
		if err != nil {
			return nil, fmt.Errorf("read the journal's end: %w", err)
		}
		wrong = append(wrong, rec)
	}
	return wrong, nil
}

// rehearsal applies a closed replica's log to a state of its own.
type rehearsal struct {
	logs      raft.LogStore
	snapshots raft.SnapshotStore
	journal   *storage.Journal
}

// run goes from the newest snapshot to the journal's end, and gives the first entry that
// leaves the journal's chain, or nil. takes chooses the entries; next is the sequence to come.
func (r rehearsal) run(takes func(l *raft.Log, next uint64) (bool, error)) (*raft.Log, error) {
	shard, index, err := r.begin()
	if err != nil {
		return nil, fmt.Errorf("read the newest snapshot: %w", err)
	}
	for last, _ := r.journal.Last(); shard.Head().Seq < last; {
		index++
		l := &raft.Log{}
		if err := r.logs.GetLog(index, l); err != nil {
			return nil, fmt.Errorf("read entry %d: %w", index, err)
		}
		if l.Type != raft.LogCommand {
			continue
		}
		next := shard.Head().Seq + 1
		if taken, err := takes(l, next); err != nil {
			return nil, err
		} else if !taken {
			continue
		}
		out, err := shard.Apply(l.Data)
		if err != nil {
			return nil, fmt.Errorf("apply entry %d: %w", index, err)
		}
		if len(out.Records) == 0 {
			continue
		}
		// The chain vouches for the records before this one.
		made := journalRecord(out.Records[min(shard.Head().Seq, last)-next])
		stored, err := r.journal.Get(made.Seq)
		if err != nil {
			return nil, fmt.Errorf("read the record of entry %d: %w", index, err)
		}
		if stored.Hash() != made.Hash() {
			return l, nil
		}
	}
	return nil, nil //nolint:nilnil // no entry differs
}

// begin gives the state of the newest snapshot and the index of its last entry.
//
//nolint:wrapcheck // run says what failed
func (r rehearsal) begin() (shard *wallet.Shard, index uint64, err error) {
	all, err := r.snapshots.List()
	if err != nil || len(all) == 0 {
		return wallet.New(), 0, err
	}
	meta, rc, err := r.snapshots.Open(all[0].ID)
	if err != nil {
		return nil, 0, err
	}
	defer rc.Close()
	_, err = readImage(rc, func(state io.Reader) (err error) {
		shard, err = wallet.RestoreFrom(state)
		return err
	})
	return shard, meta.Index, err
}

// journaled says whether a record is of an entry, which its salt tells.
func (r rehearsal) journaled(l *raft.Log, seq uint64, untilMS int64) (bool, error) {
	entry, err := wallet.DecodeEntry(l.Data)
	if err != nil {
		return false, fmt.Errorf("read entry %d: %w", l.Index, err)
	}
	if entry.StampMS > untilMS {
		return false, errors.New("the journal goes on for longer than a stop takes")
	}
	stored, err := r.journal.Get(seq)
	if err != nil {
		return false, fmt.Errorf("read record %d: %w", seq, err)
	}
	for i := range entry.Ops {
		if wallet.LeafSalt(entry.Salt, i) == stored.Salt {
			return true, nil
		}
	}
	return false, nil
}
