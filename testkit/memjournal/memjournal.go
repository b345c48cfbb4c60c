// Package memjournal provides a journal of made-up records, and runs a Merkle tree over one.
package memjournal

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"slices"
	"sync"
	"testing"

	"github.com/edgereel/edgereel/audit/tree"
	"github.com/edgereel/edgereel/storage/journal"
	"github.com/edgereel/edgereel/wallet"
)

// SegmentRecords is the size of a Journal's segments.
const SegmentRecords = 4

// Journal is a hash chain of leaves in memory. It is safe for concurrent use.
type Journal struct {
	mu      sync.Mutex
	records []journal.Record
	lost    journal.Range
	reads   int
}

// Add appends n records, whose leaves depend only on the label and their positions.
func (j *Journal) Add(n int, epoch uint32, label string) *Journal {
	j.mu.Lock()
	defer j.mu.Unlock()
	for range n {
		seq, prev := j.last()
		j.records = append(j.records, journal.Record{Epoch: epoch, Seq: seq + 1, Prev: prev, Leaf: sha256.Sum256(fmt.Append(nil, label, seq))})
	}
	return j
}

// Prefix returns a new journal with the first n records.
func (j *Journal) Prefix(n int) *Journal {
	j.mu.Lock()
	defer j.mu.Unlock()
	return &Journal{records: slices.Clone(j.records[:n])}
}

// Lose makes a range unreadable, as if it had been written off.
func (j *Journal) Lose(first, last uint64) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.lost = journal.Range{First: first, Last: last}
}

// Reads returns the number of records that were read since the previous call.
func (j *Journal) Reads() (n int) {
	j.mu.Lock()
	defer j.mu.Unlock()
	n, j.reads = j.reads, 0
	return n
}

// Get implements tree.Journal.
func (j *Journal) Get(seq uint64) (journal.Record, error) {
	j.mu.Lock()
	defer j.mu.Unlock()
	switch {
	case seq == 0 || seq > uint64(len(j.records)):
		return journal.Record{}, journal.ErrNotFound
	case j.lost.First <= seq && seq <= j.lost.Last:
		return journal.Record{}, &journal.MissingError{Shard: 1, Range: j.lost, WrittenOff: true}
	}
	j.reads++
	return j.records[seq-1], nil
}

// Scan implements tree.Journal.
func (j *Journal) Scan(from, to uint64, fn func(journal.Record) error) error {
	for seq := from; seq <= to; seq++ {
		rec, err := j.Get(seq)
		if err == nil {
			err = fn(rec)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// Last implements tree.Journal.
func (j *Journal) Last() (uint64, [32]byte) {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.last()
}

func (j *Journal) last() (uint64, [32]byte) {
	if len(j.records) == 0 {
		return 0, [32]byte{}
	}
	rec := j.records[len(j.records)-1]
	return rec.Seq, wallet.ChainHash(rec.Prev, rec.Leaf)
}

// SegmentRecords implements tree.Journal.
func (*Journal) SegmentRecords() uint32 { return SegmentRecords }

// RunTree runs a tree until the test ends. Only cfg.Journal is required: by default the file is
// new, the whole journal is confirmed, and no other voter responds.
func RunTree(t *testing.T, cfg tree.Config) *tree.Tree {
	t.Helper()
	if cfg.Path == "" {
		cfg.Path = filepath.Join(t.TempDir(), "roots")
	}
	if cfg.Confirm == nil {
		cfg.Confirm = func(context.Context) (uint64, error) {
			last, _ := cfg.Journal.Last()
			return last, nil
		}
	}
	if cfg.Peers == nil {
		cfg.Peers = func(context.Context, []byte) []byte { return nil }
	}
	if cfg.Gaps == nil {
		cfg.Gaps = func() []tree.Gap { return nil }
		cfg.AddGap = func(context.Context, tree.Gap) error { return errors.New("another voter may know the root") }
	}
	if cfg.Report == nil {
		cfg.Report = func(bool) {}
	}
	cfg.Log = slog.New(slog.DiscardHandler)
	running := tree.New(cfg)
	var done sync.WaitGroup
	done.Go(func() { running.Run(t.Context()) })
	t.Cleanup(done.Wait)
	return running
}
