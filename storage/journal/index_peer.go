package journal

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"

	"github.com/edgereel/edgereel/storage/internal/disk"
)

const indexRequestName = "index request"

// indexRequest asks a peer for the items in [from, to). It includes this journal's newest
// sealed chain hash, which commits to all earlier segments.
func (rp *repairer) indexRequest(from, to uint64) []byte {
	seq, hash := rp.table.lastSealed()
	b := binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(nil, from), to)
	return disk.Seal(indexRequestName, append(binary.BigEndian.AppendUint64(b, seq), hash[:]...))
}

// ServeIndex responds to the request that another replica passed to [SegmentSource.Index].
// It fails unless that replica's hash chain is a prefix of this journal's.
func (j *Journal) ServeIndex(request []byte) ([]byte, error) {
	payload, err := disk.Unseal(indexRequestName, request)
	d := disk.Decoder{Rest: payload}
	from, to, seq, hash := d.Uint64(), d.Uint64(), d.Uint64(), d.Hash()
	if err != nil || d.Finish() != nil || to <= from || to-from > indexPage+1 {
		return nil, errors.New("malformed request for the segment index")
	}
	if s, err := j.table.segmentOf(seq); err != nil || s.after != hash {
		return nil, errors.Join(fmt.Errorf("this replica cannot confirm the chain hash at sequence %d", seq), err)
	}
	items, err := j.table.segments(from, to)
	return j.shape.encodeItems(items), err
}

// installIndex adds a peer's items [from, to) to the index.
func (rp *repairer) installIndex(from, to uint64, response []byte) error {
	if uint64(len(response)) != (to-from)*archivedItem {
		return fmt.Errorf("read a peer's segment index: %w", io.ErrUnexpectedEOF)
	}
	return rp.store.whileInstalling(func() error {
		ours, err := rp.table.segments(from, min(to, rp.table.indexedCount()))
		if err != nil {
			return err
		}
		theirs := rp.shape.decodeItems(from, response)[:len(ours)]
		for i, s := range ours {
			if !joins(s.after, theirs[i].after) {
				return &DivergenceError{rp.shape.shard, s.ref.Last, "the records from before the last installed snapshot do not lead to it"}
			}
		}
		return rp.status.failOn(rp.index.add(theirs...))
	})
}
