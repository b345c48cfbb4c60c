package tree

import (
	"context"
	"errors"
	"fmt"
	"io"

	"golang.org/x/mod/sumdb/tlog"

	"github.com/edgereel/edgereel/storage/journal"
	"github.com/edgereel/edgereel/wallet"
)

var errOtherHistory = errors.New("the roots file belongs to another history")

// ReadError means that the tree needs a part of the journal that cannot be read.
type ReadError struct {
	Seq uint64
	Err error
}

func (e *ReadError) Error() string {
	return fmt.Sprintf("the Merkle tree needs the segment of sequence %d: %v", e.Seq, e.Err)
}

func (e *ReadError) Unwrap() error { return e.Err }

// leaves holds the first leaves of a block.
type leaves struct {
	hashes []tlog.Hash
	// chain and epoch are those of the last leaf.
	chain [32]byte
	epoch uint32
}

// node returns the root of the nth complete subtree of 2^level leaves.
func (l *leaves) node(level int, n uint64) tlog.Hash {
	if level == 0 {
		return l.hashes[n]
	}
	return tlog.NodeHash(l.node(level-1, 2*n), l.node(level-1, 2*n+1))
}

// readLeaves reads a block up to lastSeq. It checks that the leaves form a hash chain that
// continues the previous block's entry.
func (t *Tree) readLeaves(ctx context.Context, f io.ReaderAt, block, lastSeq uint64) (*leaves, error) {
	l, firstSeq := &leaves{}, block<<t.height+1
	var before [32]byte
	err := t.cfg.Journal.Scan(firstSeq, lastSeq, func(rec journal.Record) error {
		if rec.Seq == firstSeq {
			before = rec.Prev
		} else if rec.Prev != l.chain {
			return fmt.Errorf("record %d does not continue the hash chain", rec.Seq)
		}
		l.hashes, l.chain, l.epoch = append(l.hashes, rec.Leaf), wallet.ChainHash(rec.Prev, rec.Leaf), rec.Epoch
		return ctx.Err()
	})
	switch {
	case err != nil:
		return nil, &ReadError{firstSeq, err}
	case uint64(len(l.hashes)) != lastSeq-firstSeq+1:
		return nil, fmt.Errorf("%w: the journal ends before sequence %d", ErrNotReady, lastSeq)
	case block == 0:
		return l, nil
	}
	previous, err := t.read(f, block-1)
	if err == nil && previous.chain != before {
		err = t.doubt(block-1, errOtherHistory)
	}
	return l, err
}
