package tree

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/edgereel/edgereel/internal/durable"
)

// Once history has been pruned, its entries can no longer be computed. This file has what keeps them.

// Covered returns the sequence up to which the file is known to have the journal's entries.
func (t *Tree) Covered() uint64 { return t.valid.Load() << t.height }

// Cover waits briefly for the file to have the entries up to lastSeq, which ends a block.
func (t *Tree) Cover(ctx context.Context, lastSeq uint64) error {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	return t.awaitBlocks(ctx, lastSeq>>t.height)
}

// Entries returns the stored entries of the blocks from firstSeq through lastSeq. They are intact
// and durable.
func (t *Tree) Entries(firstSeq, lastSeq uint64) (entries []byte, err error) {
	if lastSeq > t.Covered() {
		return nil, fmt.Errorf("the Merkle tree covers only %d of %d records so far", t.Covered(), lastSeq)
	}
	f, err := os.OpenFile(t.cfg.Path, os.O_RDWR, 0)
	if err != nil {
		return nil, t.doubt(0, err)
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	for block := (firstSeq - 1) >> t.height; block < lastSeq>>t.height; block++ {
		e, err := t.read(f, block)
		if err != nil {
			return nil, err
		}
		entries = append(entries, t.encode(block, e)...)
	}
	dir := filepath.Dir(t.cfg.Path)
	return entries, errors.Join(f.Sync(), durable.SyncDir(dir), durable.SyncDir(filepath.Dir(dir)))
}

// Offset returns the position of a block's entry in the file.
func Offset(block uint64) int64 { return int64(block * entryBytes) }
