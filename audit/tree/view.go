package tree

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"

	"golang.org/x/mod/sumdb/tlog"
)

// View is the tree over a journal's first Size records. It caches the blocks that it has read,
// and is not safe for concurrent use. It must be closed.
type View struct {
	Size int64
	Root tlog.Hash
	// Epoch is that of the last record.
	Epoch uint32

	tree   *Tree
	file   *os.File // nil if no block is full
	blocks map[uint64]*leaves
}

func (t *Tree) view(ctx context.Context, size uint64) (v *View, err error) {
	v = &View{Size: int64(size), tree: t, blocks: map[uint64]*leaves{}}
	if size>>t.height > 0 {
		if v.file, err = os.Open(t.cfg.Path); errors.Is(err, fs.ErrNotExist) {
			return nil, t.doubt(0, err)
		} else if err != nil {
			return nil, fmt.Errorf("open the roots file: %w", err)
		}
	}
	// Reading the newest block also shows that the file belongs to this journal.
	newest, err := v.block(ctx, (size-1)>>t.height)
	if err == nil {
		err = t.checkGaps(v.file, size)
	}
	if err == nil {
		v.Epoch = newest.epoch
		v.Root, err = tlog.TreeHash(v.Size, v.hashes(ctx))
	}
	if err != nil {
		v.Close()
		return nil, err
	}
	return v, nil
}

// Close releases the file.
func (v *View) Close() {
	if v.file != nil {
		_ = v.file.Close() // it was only read
	}
}

// Inclusion returns the path from a record's leaf to Root.
func (v *View) Inclusion(ctx context.Context, seq uint64) (tlog.RecordProof, error) {
	path, err := tlog.ProveRecord(v.Size, int64(seq)-1, v.hashes(ctx))
	if err != nil {
		return nil, fmt.Errorf("prove record %d: %w", seq, err)
	}
	return path, nil
}

// Consistency proves that the tree extends the one over the first oldSize records.
func (v *View) Consistency(ctx context.Context, oldSize int64) (tlog.TreeProof, error) {
	proof, err := tlog.ProveTree(v.Size, oldSize, v.hashes(ctx))
	if err != nil {
		return nil, fmt.Errorf("prove the first %d records: %w", oldSize, err)
	}
	return proof, nil
}

func (v *View) hashes(ctx context.Context) tlog.HashReaderFunc {
	return func(indexes []int64) (hashes []tlog.Hash, err error) {
		hashes = make([]tlog.Hash, len(indexes))
		for i, index := range indexes {
			level, n := tlog.SplitStoredHashIndex(index)
			if hashes[i], err = v.node(ctx, level, uint64(n)); err != nil {
				return nil, err
			}
		}
		return hashes, nil
	}
}

// node returns the root of the nth complete subtree of 2^level leaves.
func (v *View) node(ctx context.Context, level int, n uint64) (tlog.Hash, error) {
	if below := v.tree.height - level; below > 0 {
		l, err := v.block(ctx, n>>below)
		if err != nil {
			return tlog.Hash{}, err
		}
		return l.node(level, n%(1<<below)), nil
	}
	level -= v.tree.height
	last := (n+1)<<level - 1
	e, err := v.tree.read(v.file, last)
	if err != nil || level == peakLevel(last) {
		return e.peak, err
	}
	return v.tree.subtree(v.file, last, e.root, level)
}

// block returns a block's leaves. It compares a full block with its entry.
func (v *View) block(ctx context.Context, block uint64) (*leaves, error) {
	if l := v.blocks[block]; l != nil {
		return l, nil
	}
	t := v.tree
	end := (block + 1) << t.height
	var e entry
	var err error
	isFull := end <= uint64(v.Size)
	if isFull {
		if e, err = t.read(v.file, block); err != nil {
			return nil, err
		}
	}
	if e.root == placeholder {
		return nil, fmt.Errorf("sequences %d to %d are %w", block<<t.height+1, end, ErrInGap)
	}
	l, err := t.readLeaves(ctx, v.file, block, min(end, uint64(v.Size)))
	if err != nil {
		return nil, err
	}
	if isFull && (e.chain != l.chain || e.root != l.node(t.height, 0)) {
		return nil, t.doubt(block, errOtherHistory)
	}
	v.blocks[block] = l
	return l, nil
}
