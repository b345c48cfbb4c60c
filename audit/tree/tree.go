// Package tree maintains the RFC 6962 Merkle tree over a shard's journal (PROTOCOL 51). The
// record with sequence number n is leaf n-1.
//
// The leaves are grouped into blocks, one for each sealed segment. A file keeps the root of
// every full block, so a proof reads only the blocks of its own leaves and the newest one. A lost
// file is rebuilt from another voter's file, or from the journal as far as that is not pruned.
//
// # Concurrency
//
// Only [Tree.Run] writes the file. All other methods of a Tree are safe for concurrent use.
package tree

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/bits"
	"sync/atomic"
	"time"

	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/storage/journal"
)

const (
	// growEvery is how often the file is extended if nobody asks for a proof.
	growEvery = time.Minute
	// patience limits how long a caller waits for the other voters, the journal and the file.
	patience = 3 * time.Second
	// pollEvery is how often a caller checks whether an applied record has reached the journal.
	pollEvery = 5 * time.Millisecond
)

// ErrNotReady means that the tree cannot serve the request now, but probably will later.
var ErrNotReady = errors.New("this node cannot sign a checkpoint yet")

// Journal reads a replica's records.
type Journal interface {
	Get(seq uint64) (journal.Record, error)
	Scan(from, to uint64, fn func(journal.Record) error) error
	Last() (seq uint64, hash [32]byte)
	// SegmentRecords must never change.
	SegmentRecords() uint32
}

// Config configures a Tree. All fields are required.
type Config struct {
	// Path is the roots file. It and its directory are created with the first full block.
	Path    string
	Journal Journal
	// Confirm returns the replica's newest sequence at which a quorum has the same chain hash.
	Confirm func(context.Context) (uint64, error)
	// Peers passes a request to the other voters' [Tree.Serve], and returns the first response
	// that is not empty, or nil.
	Peers func(ctx context.Context, request []byte) []byte
	// Gaps returns the gaps that the cluster has recorded. AddGap records another, unless some voter
	// could know one of its roots.
	Gaps   func() []Gap
	AddGap func(context.Context, Gap) error
	// Report publishes whether the last attempt to extend the file has failed.
	Report func(failing bool)
	Log    *slog.Logger
}

// Tree is the Merkle tree of one replica.
type Tree struct {
	cfg Config
	// height is the base-2 logarithm of the number of leaves in a block.
	height int
	// valid counts the leading entries of the file that are known to belong to this journal.
	valid atomic.Uint64
	// wanted asks Run to extend the file now, and to send the result. doubted asks it to
	// discard the entries from that block on.
	wanted  chan chan error
	doubted chan uint64
}

// New returns a tree. It does no I/O.
func New(cfg Config) *Tree {
	return &Tree{
		cfg: cfg, height: bits.TrailingZeros32(cfg.Journal.SegmentRecords()),
		wanted: make(chan chan error), doubted: make(chan uint64, 1),
	}
}

// Run extends the file until ctx is done. A failure only affects checkpoints and proofs.
func (t *Tree) Run(ctx context.Context) {
	tick := time.NewTicker(growEvery)
	defer tick.Stop()
	for reported := ""; ; {
		var result chan error
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		case result = <-t.wanted:
		}
		err := t.grow(ctx)
		if ctx.Err() == nil {
			t.cfg.Report(err != nil)
		}
		if result != nil {
			result <- err
		}
		switch {
		case err == nil:
			reported = ""
		case ctx.Err() == nil && err.Error() != reported:
			reported = err.Error()
			t.cfg.Log.Warn("this node signs no checkpoints of the shard until it can extend its Merkle tree", "error", err)
		}
	}
}

// Confirmed returns the tree at the newest position that a quorum has confirmed. That position
// is at least minSeq.
func (t *Tree) Confirmed(ctx context.Context, minSeq uint64) (*View, error) {
	limited, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	if err := AwaitRecord(limited, t.cfg.Journal, minSeq); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrNotReady, err)
	}
	size, err := t.cfg.Confirm(limited)
	if err == nil && size < max(minSeq, 1) {
		err = fmt.Errorf("the voters have confirmed only %d records", size)
	}
	if err == nil {
		err = AwaitRecord(limited, t.cfg.Journal, size)
	}
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrNotReady, err)
	}
	if err := t.awaitBlocks(limited, size>>t.height); err != nil {
		return nil, err
	}
	return t.view(ctx, size)
}

// AwaitRecord waits briefly until a journal has a record. Operations are applied before they
// are journaled, and a follower applies them after its leader.
func AwaitRecord(ctx context.Context, j interface{ Last() (uint64, [32]byte) }, seq uint64) error {
	ctx, release := wait.AtMost(ctx, patience)
	defer release()
	for {
		last, _ := j.Last()
		if last >= seq {
			return nil
		}
		if !wait.For(ctx, pollEvery) {
			return fmt.Errorf("the replica has only reached sequence %d of %d", last, seq)
		}
	}
}

// awaitBlocks has Run extend the file if it has fewer valid entries than count.
func (t *Tree) awaitBlocks(ctx context.Context, count uint64) error {
	if t.valid.Load() >= count && len(t.doubted) == 0 {
		return nil
	}
	result := make(chan error, 1)
	for ask := t.wanted; ; ask = nil {
		select {
		case ask <- result:
		case err := <-result:
			if t.valid.Load() >= count {
				return nil
			}
			return cmp.Or(err, ErrNotReady)
		case <-ctx.Done():
			return fmt.Errorf("%w: its Merkle tree covers %d of %d records so far", ErrNotReady, t.valid.Load()<<t.height, count<<t.height)
		}
	}
}

// doubt has the entries from a block on rebuilt, and returns the error for the caller.
func (t *Tree) doubt(block uint64, cause error) error {
	select {
	case t.doubted <- block:
	default: // the next call finds it again
	}
	return fmt.Errorf("%w: it is rebuilding its Merkle tree: %w", ErrNotReady, cause)
}
