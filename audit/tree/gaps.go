package tree

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"

	"golang.org/x/mod/sumdb/tlog"

	"github.com/edgereel/edgereel/storage/journal"
)

// placeholder stands in for the root of each block in a gap. Its text begins with neither of the
// bytes that mark a leaf and a node, so no record has a path to it.
var placeholder = tlog.Hash(sha256.Sum256([]byte("edgereel: written off")))

// ErrInGap means that a proof needs records for which the tree has a placeholder.
var ErrInGap = errors.New("in no checkpoint, because they were written off before their root was known")

var errRootInGap = errors.New("the roots file has a root where the cluster has recorded a placeholder")

// Gap is a range of segments that were written off before any voter knew their roots. They keep
// their placeholders even if a copy turns up, because checkpoints have been signed over those.
type Gap struct {
	journal.Range

	// Chain is the chain hash after the range. It keeps the gap from applying to new records after
	// a restore to an earlier time.
	Chain [32]byte
}

// writtenOff returns the written-off range that caused an error, if there is one.
func writtenOff(err error) (journal.Range, bool) {
	missing, ok := errors.AsType[*journal.MissingError](err)
	if !ok || !missing.WrittenOff {
		return journal.Range{}, false
	}
	return missing.Range, true
}

// gapEntry returns a block's entry if the block is in a gap. Only a gap's last block has a chain hash.
func (t *Tree) gapEntry(block uint64) (e entry, found bool, _ error) {
	lastSeq := (block + 1) << t.height
	for _, gap := range t.cfg.Gaps() {
		if lastSeq < gap.First || lastSeq > gap.Last {
			continue
		}
		chain, err := t.chainAt(gap.Last)
		if _, lost := writtenOff(err); lost {
			chain, err = gap.Chain, nil // the following segment has been written off too
		}
		switch {
		case errors.Is(err, journal.ErrNotFound):
		case err != nil:
			return entry{}, false, err
		case chain == gap.Chain && lastSeq == gap.Last:
			return entry{root: placeholder, chain: chain}, true, nil
		case chain == gap.Chain:
			return entry{root: placeholder}, true, nil
		}
	}
	return entry{}, false, nil
}

// giveUp has a gap recorded that begins with a block, if cause shows that it is written off. It
// returns the block's entry.
func (t *Tree) giveUp(ctx context.Context, block uint64, cause error) (entry, error) {
	lost, ok := writtenOff(cause)
	if lost.First = block<<t.height + 1; !ok || lost.Last < lost.First {
		return entry{}, cause
	}
	chain, err := t.chainAt(lost.Last)
	if err == nil {
		err = t.cfg.AddGap(ctx, Gap{lost, chain})
	}
	if err != nil {
		return entry{}, fmt.Errorf("%w: sequences %s are written off, and have no placeholder yet: %w", ErrNotReady, lost, err)
	}
	e, found, err := t.gapEntry(block)
	if err == nil && !found {
		err = cause
	}
	return e, err
}

// checkGaps makes sure that the first size records have their placeholders. A copy of a segment
// can turn up on a voter that has not learned of its gap yet.
func (t *Tree) checkGaps(f io.ReaderAt, size uint64) error {
	for _, gap := range t.cfg.Gaps() {
		if gap.Last > size {
			continue
		}
		e, err := t.read(f, (gap.Last-1)>>t.height)
		if err != nil {
			return err
		}
		if e.chain == gap.Chain && e.root != placeholder {
			return t.doubt((gap.First-1)>>t.height, errRootInGap)
		}
	}
	return nil
}

// StoredSeq returns the end of the blocks that the file has entries for, verified or not.
func (t *Tree) StoredSeq() (uint64, error) {
	info, err := os.Stat(t.cfg.Path)
	if errors.Is(err, fs.ErrNotExist) {
		return 0, nil
	}
	if err != nil {
		return 0, fmt.Errorf("read the roots file: %w", err)
	}
	return uint64(info.Size()) / entryBytes << t.height, nil
}
