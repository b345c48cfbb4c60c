package parquetsink

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"

	"github.com/edgereel/edgereel/analytics"
)

// gapNote describes records whose events the directory lacks.
type gapNote struct {
	Shard   uint32 `json:"shard"`
	FromSeq uint64 `json:"from_seq"`
	ToSeq   uint64 `json:"to_seq"`
	Pruned  bool   `json:"pruned,omitempty"`
	// BeginsMS is the time of the first record after the pruned ones.
	BeginsMS int64 `json:"begins_ms,omitempty"`
}

// noteGap lists a gap. If it is pruned history, the dates that it reaches into get no marker.
func (s *Sink) noteGap(ctx context.Context, st *shardState, batch analytics.Batch) error {
	gap, pruned := batch.GetGap(), batch.GetPruned()
	if pruned != nil {
		var stored bool
		p, err := s.updateProgress(ctx, st.id, func(p *progress) bool {
			stored = covers(p.cursor(), gap.GetToSeq(), batch.GetCursor().GetEpochs())
			p.PrunedThrough = max(p.PrunedThrough, dateOf(pruned.GetBeginsMs()))
			return !stored
		})
		if err != nil {
			return err
		} else if stored { // only the bookmark was lost
			return cmp.Or(s.writeBookmark(ctx, st, p.Cursor), analytics.ErrCursorMoved)
		}
	}
	text, err := json.Marshal(gapNote{st.id, gap.GetFromSeq(), gap.GetToSeq(), pruned != nil, pruned.GetBeginsMs()})
	if err != nil {
		return err
	}
	return s.store.Put(ctx, fmt.Sprintf("gaps/%d-%016d.json", st.id, gap.GetToSeq()), bytes.NewReader(append(text, '\n')))
}
