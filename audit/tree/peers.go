package tree

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"slices"
)

// Method is the name of the mesh RPC by which a voter copies another's entries. A request has
// the first block that it wants, the number of its own full blocks, and its chain hash after
// those. The response has entries as they are stored.
const Method = "roots"

const (
	requestBytes = 8 + 8 + 32
	pageEntries  = 8192
)

// fetch returns another voter's entries from block on, but none from want on. It may return none.
func (t *Tree) fetch(ctx context.Context, block, want uint64) (entries []entry) {
	chain, err := t.chainAt(want << t.height)
	if err != nil {
		return nil
	}
	request := binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(nil, block), want)
	for b := range slices.Chunk(t.cfg.Peers(ctx, append(request, chain[:]...)), entryBytes) {
		if len(b) < entryBytes || block == want {
			break
		}
		e, err := t.decode(block, b)
		if err != nil {
			break
		}
		entries, block = append(entries, e), block+1
	}
	return entries
}

// Serve handles [Method]. It returns entries only to a voter that has the same history.
func (t *Tree) Serve(request []byte) ([]byte, error) {
	if len(request) != requestBytes {
		return nil, errors.New("the request for roots is malformed")
	}
	block, want := binary.BigEndian.Uint64(request), binary.BigEndian.Uint64(request[8:])
	storedSeq, err := t.StoredSeq()
	end := min(want, storedSeq>>t.height)
	if block >= end {
		return nil, err
	}
	if chain, err := t.chainAt(want << t.height); err != nil || chain != [32]byte(request[16:]) {
		return nil, err
	}
	f, err := os.Open(t.cfg.Path)
	if err != nil {
		return nil, fmt.Errorf("open the roots file: %w", err)
	}
	defer func() { _ = f.Close() }() // it was only read
	end, valid := min(end, block+pageEntries), t.valid.Load()
	page := make([]byte, (end-block)*entryBytes)
	if _, err := f.ReadAt(page, int64(block*entryBytes)); err != nil {
		return nil, fmt.Errorf("read the roots file: %w", err)
	}
	// After a start, Run has not checked the file yet. Without it, the caller would read all history.
	if end > valid && !t.belongs(end-1, page[len(page)-entryBytes:]) {
		page = page[:(max(valid, block)-block)*entryBytes]
	}
	return page, nil
}

// belongs reports whether a stored entry, and so every earlier one, describes this journal.
func (t *Tree) belongs(block uint64, stored []byte) bool {
	e, corrupt := t.decode(block, stored)
	chain, unread := t.chainAt((block + 1) << t.height)
	return corrupt == nil && unread == nil && chain == e.chain
}
