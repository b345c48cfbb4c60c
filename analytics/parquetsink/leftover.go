package parquetsink

import (
	"context"
	"errors"
	"fmt"

	"github.com/edgereel/edgereel/analytics"
	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/storage/objectstore"
)

// Voiding moves the bookmark back before it changes any file. If it is interrupted, and a second
// restore keeps more events, the feed delivers rows that are still stored. A free name does not
// reveal them if they are in the middle of a file or in a merged one.

// leftover is the result of the last search for such a file.
type leftover struct {
	// prefix selects the files of one date, shard and epoch.
	prefix string
	// end is the file's cursor. If it is nil, no later row with the prefix is left either, because
	// the newest files are voided first.
	end *edgereelv1.Cursor
}

func prefixOf(r *row) string {
	return fmt.Sprintf("%s%d-%d-", dateDir(dateOf(r.TimeMS)), r.Shard, r.Epoch)
}

func (l leftover) holds(r *row, epochs []*edgereelv1.EpochStart) bool {
	return covers(l.end, uint64(r.Seq), epochs) && l.prefix == prefixOf(r)
}

// skipLeftover moves the bookmark past the leading rows that one file still holds, and returns their
// number. It cannot skip the whole file, because a merged one can surround the rows of another date.
func (s *Sink) skipLeftover(ctx context.Context, st *shardState, rows []row, after *edgereelv1.Cursor) (n int, _ error) {
	first, epochs := &rows[0], after.GetEpochs()
	if l := st.leftover; l.prefix != prefixOf(first) || l.end != nil && !l.holds(first, epochs) {
		end, err := s.findLeftover(ctx, st, first)
		if err != nil {
			return 0, err
		}
		st.leftover = leftover{prefixOf(first), end}
	}
	for n < len(rows) && st.leftover.holds(&rows[n], epochs) {
		n++
	}
	if n == 0 {
		st.leftover.end = nil
		return 0, nil
	}
	return n, s.writeBookmark(ctx, st, api.FormatCursor(analytics.BackTo(after, uint64(rows[n-1].Seq))))
}

// findLeftover returns the cursor of the file that may hold a row under another name, or nil.
func (s *Sink) findLeftover(ctx context.Context, st *shardState, r *row) (*edgereelv1.Cursor, error) {
	p, err := s.loadProgress(ctx, st.id)
	if err == nil && p.Merge != nil && p.Merge.Date == dateOf(r.TimeMS) {
		err = s.finishMerge(ctx, st.id, p.Merge)
	}
	if err != nil {
		return nil, err
	}
	objects, err := s.list(ctx, prefixOf(r), "")
	if err != nil {
		return nil, err
	}
	var name string
	for _, object := range objects {
		if first, _, ours := parseName(object.Name); ours && first.Seq <= r.Seq {
			name = object.Name
		}
	}
	bookmark, _ := api.ParseCursor(st.bookmark) // one that is inside a file has no hash
	first, last, found := parseName(name)
	if merged := last.Seq > first.Seq; !found || merged && last.Seq < r.Seq || !merged && (first.Seq == r.Seq || bookmark.GetHash() != "") {
		return nil, nil
	}
	_, end, err := s.readFile(ctx, name)
	if errors.Is(err, objectstore.ErrNotFound) {
		return nil, analytics.ErrCursorMoved // another instance is merging it
	}
	return end, err
}
