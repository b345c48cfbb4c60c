package consensus

import (
	"errors"
	"fmt"
	"io"

	"github.com/hashicorp/raft"

	"github.com/edgereel/edgereel/storage/journal"
	"github.com/edgereel/edgereel/wallet"
)

// stopSpanMS is the longest time that a shutdown plausibly takes. If a journal
// continues for longer than this after a skipped entry, a shutdown does not explain
// the gap.
const stopSpanMS = 5000

// BehindGap returns the invalid records at the end of a journal. v0.1.0
// could skip entries during shutdown and still journal later ones. The skipped entries
// are in the log, so the caller can truncate the journal before these records and let
// replay rewrite it, as after a power loss.
//
// Records are returned only if such a gap fully explains the mismatch. Replay must
// reproduce the chain up to the gap, replay without the skipped entries must reproduce
// the rest, and the journal must end within five seconds of the gap. Any other
// mismatch or read failure is an error. If the journal matches the log, BehindGap
// returns nil, nil.
//
// The replica must not be open. The check takes as long as a startup, or twice as long
// if there is a mismatch.
func BehindGap(logs raft.LogStore, snapshots raft.SnapshotStore, j *journal.Journal) ([]journal.Record, error) {
	r := dryReplay{logs, snapshots, j}
	if last, _ := j.Last(); last == 0 {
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
		return nil, fmt.Errorf("entry %d produces records that differ from the journal, and no gap explains it: %w", gap.Index, err)
	}
	var wrong []journal.Record
	for last, _ := j.Last(); from <= last; from++ {
		rec, err := j.Get(from)
		if err != nil {
			return nil, fmt.Errorf("read the journal's end: %w", err)
		}
		wrong = append(wrong, rec)
	}
	return wrong, nil
}

// dryReplay applies a closed replica's log to a temporary state.
type dryReplay struct {
	logs      raft.LogStore
	snapshots raft.SnapshotStore
	journal   *journal.Journal
}

// run replays the log from the newest snapshot to the end of the journal. It returns
// the first entry whose records differ from the journal's, or nil. An entry is applied
// only if the callback takes returns true for it. next is the sequence number that the
// entry's first record would get.
func (r dryReplay) run(takes func(l *raft.Log, next uint64) (bool, error)) (*raft.Log, error) {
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
		// Comparing the last record is enough, because its hash covers all earlier
		// ones.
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

// begin returns the state of the newest snapshot and the index of its last entry.
//
//nolint:wrapcheck // run says what failed
func (r dryReplay) begin() (shard *wallet.Shard, index uint64, err error) {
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

// journaled reports whether the journal record at seq came from log entry l. It can
// tell because a record's salt is derived from the random salt of its entry.
func (r dryReplay) journaled(l *raft.Log, seq uint64, untilMS int64) (bool, error) {
	entry, err := wallet.DecodeEntry(l.Data)
	if err != nil {
		return false, fmt.Errorf("read entry %d: %w", l.Index, err)
	}
	if entry.StampMS > untilMS {
		return false, errors.New("the journal continues for longer than a shutdown takes")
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
