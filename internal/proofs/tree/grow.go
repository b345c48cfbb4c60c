package tree

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/edgereel/edgereel/internal/util/wait"
	"github.com/edgereel/edgereel/wallet"
)

const (
	// A file that lacks more than backlogBlocks is being backfilled. It then prefers another
	// voter's entries to reading old history, and rests restFactor times as long as it reads.
	backlogBlocks = 16
	restFactor    = 4
)

// grow makes the file cover the journal's full blocks.
func (t *Tree) grow(ctx context.Context) (err error) {
	last, _ := t.cfg.Journal.Last()
	want := last >> t.height
	if want == 0 || t.valid.Load() == want && len(t.doubted) == 0 {
		return nil
	}
	if err := os.MkdirAll(filepath.Dir(t.cfg.Path), 0o700); err != nil {
		return fmt.Errorf("create the roots file: %w", err)
	}
	f, err := os.OpenFile(t.cfg.Path, os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return fmt.Errorf("open the roots file: %w", err)
	}
	defer func() { err = errors.Join(err, f.Sync(), f.Close()) }()
	if err := t.adopt(ctx, f, want); err != nil {
		return err
	}
	return t.extend(ctx, f, want)
}

// adopt sets t.valid to the number of stored entries, up to want, that belong to this journal,
// and discards those of another history. Entries beyond want are kept, because the replica may
// be catching up, and their segments may be gone.
func (t *Tree) adopt(ctx context.Context, f *os.File, want uint64) error {
	info, err := f.Stat()
	if err != nil {
		return fmt.Errorf("read the roots file: %w", err)
	}
	stored := uint64(info.Size()) / entryBytes
	select {
	case block := <-t.doubted:
		stored = min(stored, block)
		if err := t.truncate(f, stored); err != nil {
			return err
		}
	default:
	}
	count, b := min(stored, want), make([]byte, entryBytes)
	t.valid.Store(min(t.valid.Load(), count))
	for ; count > t.valid.Load(); count-- {
		if _, err := f.ReadAt(b, int64((count-1)*entryBytes)); err != nil {
			return fmt.Errorf("read the roots file: %w", err)
		}
		if e, err := t.decode(count-1, b); err == nil {
			chain, err := t.chainAfter(ctx, count-1, want)
			if err != nil {
				return err
			}
			if chain == e.chain {
				break
			}
		}
	}
	if count < min(stored, want) {
		if err := t.truncate(f, count); err != nil {
			return err
		}
	}
	t.valid.Store(count)
	return nil
}

// truncate syncs the file, so that no crash can leave discarded entries between new ones.
func (t *Tree) truncate(f *os.File, count uint64) error {
	t.valid.Store(0)
	if err := errors.Join(f.Truncate(int64(count*entryBytes)), f.Sync()); err != nil {
		return fmt.Errorf("truncate the roots file: %w", err)
	}
	return nil
}

// chainAfter returns the chain hash after a block. It asks the other voters if the journal cannot tell.
func (t *Tree) chainAfter(ctx context.Context, block, want uint64) ([32]byte, error) {
	chain, err := t.chainAt((block + 1) << t.height)
	if err != nil {
		if theirs := t.fetch(ctx, block, want); len(theirs) > 0 {
			return theirs[0].chain, nil
		}
	}
	return chain, errors.Join(err, ctx.Err())
}

// chainAt returns the chain hash after a record. It prefers the following record, whose segment
// is newer.
func (t *Tree) chainAt(seq uint64) ([32]byte, error) {
	if next, err := t.cfg.Journal.Get(seq + 1); err == nil {
		return next.Prev, nil
	}
	rec, err := t.cfg.Journal.Get(seq)
	if err != nil {
		return [32]byte{}, &ReadError{seq, err}
	}
	return wallet.ChainHash(rec.Prev, rec.Leaf), nil
}

// extend appends entries until there are want of them.
func (t *Tree) extend(ctx context.Context, f *os.File, want uint64) error {
	for peersMayHelp := true; t.valid.Load() < want; {
		block := t.valid.Load()
		backlog := want-block > backlogBlocks
		var entries []entry
		if backlog && peersMayHelp {
			entries = t.fetch(ctx, block, want)
			peersMayHelp = len(entries) > 0
		}
		if len(entries) == 0 {
			began := time.Now()
			e, err := t.compute(ctx, f, block)
			if entries = []entry{e}; err != nil {
				if entries = t.fetch(ctx, block, want); len(entries) == 0 {
					return err
				}
			}
			if backlog {
				wait.For(ctx, restFactor*time.Since(began))
			}
		}
		for _, e := range entries {
			if err := t.append(f, e); err != nil {
				return err
			}
		}
	}
	return nil
}

// compute reads a block from the journal. The result has no peak.
func (t *Tree) compute(ctx context.Context, f *os.File, block uint64) (entry, error) {
	l, err := t.readLeaves(ctx, f, block, (block+1)<<t.height)
	if err != nil {
		return entry{}, err
	}
	return entry{root: l.node(t.height, 0), chain: l.chain}, nil
}

func (t *Tree) append(f *os.File, e entry) (err error) {
	block := t.valid.Load()
	if e.peak, err = t.subtree(f, block, e.root, peakLevel(block)); err != nil {
		return err
	}
	if _, err := f.WriteAt(t.encode(block, e), int64(block*entryBytes)); err != nil {
		return fmt.Errorf("write the roots file: %w", err)
	}
	t.valid.Store(block + 1)
	return nil
}
