package tree

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/wallet"
)

const (
	// A file that lacks more than backlogBlocks is being backfilled. It then prefers another
	// voter's entries to reading old history, and rests restFactor times as long as it reads.
	backlogBlocks = 16
	restFactor    = 4
	// askEveryBlocks is how often a backfill asks again after no voter has supplied entries.
	askEveryBlocks = 64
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
	for end := count; end > t.valid.Load(); end-- {
		if _, err := f.ReadAt(b, int64((end-1)*entryBytes)); err != nil {
			return fmt.Errorf("read the roots file: %w", err)
		}
		if e, err := t.decode(end-1, b); err == nil {
			chain, err := t.chainAfter(ctx, end-1, want)
			if _, lost := writtenOff(err); lost {
				continue // the entry is kept if the earlier ones belong to this journal
			}
			if err != nil {
				return err
			}
			if chain == e.chain {
				break
			}
		}
		count = end - 1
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
		if backlog && (peersMayHelp || block%askEveryBlocks == 0) {
			entries = t.fetch(ctx, block, want)
			peersMayHelp = len(entries) > 0
		}
		if len(entries) == 0 {
			began := time.Now()
			e, err := t.compute(ctx, f, block)
			if entries = []entry{e}; err != nil {
				entries = t.fetch(ctx, block, want)
			}
			if len(entries) == 0 {
				if e, err = t.giveUp(ctx, block, err); err != nil {
					return err
				}
				entries = []entry{e}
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

// compute reads a block from the journal, unless it is in a gap. The result has no peak.
func (t *Tree) compute(ctx context.Context, f *os.File, block uint64) (entry, error) {
	if e, found, err := t.gapEntry(block); found || err != nil {
		return e, err
	}
	l, err := t.readLeaves(ctx, f, block, (block+1)<<t.height)
	if err != nil {
		return entry{}, err
	}
	return entry{root: l.node(t.height, 0), chain: l.chain}, nil
}

func (t *Tree) append(f *os.File, e entry) (err error) {
	block := t.valid.Load()
	if inGap, found, err := t.gapEntry(block); err != nil {
		return err
	} else if found { // another voter may have yet to correct its file
		e = inGap
	}
	if e.peak, err = t.subtree(f, block, e.root, peakLevel(block)); err != nil {
		return err
	}
	if _, err := f.WriteAt(t.encode(block, e), int64(block*entryBytes)); err != nil {
		return fmt.Errorf("write the roots file: %w", err)
	}
	t.valid.Store(block + 1)
	return nil
}
