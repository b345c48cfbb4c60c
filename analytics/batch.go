package analytics

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"strconv"

	"google.golang.org/protobuf/encoding/protojson"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// Messages returns the batch's events for a destination that can only append. A rewind or a
// gap becomes an event of the kind "rewind" or "gap", whose sequence is that of the cursor.
func (b Batch) Messages() []*edgereelv1.FeedEvent {
	c := b.GetCursor()
	notice := &edgereelv1.FeedEvent{Version: api.FeedVersion, Shard: c.GetShard(), Epoch: c.GetEpoch(), Seq: c.GetSeq(), TimeMs: b.GetWatermarkMs()}
	switch {
	case b.GetRewind() != nil:
		notice.Kind, notice.Details = "rewind", map[string]string{"cluster": b.GetRewind().GetCluster()}
	case b.GetGap() != nil:
		notice.Kind, notice.Details = "gap", map[string]string{"from_seq": strconv.FormatUint(b.GetGap().GetFromSeq(), 10)}
		if pruned := b.GetPruned(); pruned != nil {
			notice.Details["pruned"], notice.Details["begins_ms"] = "true", strconv.FormatInt(pruned.GetBeginsMs(), 10)
		}
	default:
		return b.GetEvents()
	}
	notice.Id = fmt.Sprintf("%x", sha256.Sum256(fmt.Append(nil, notice.GetKind(), notice.GetDetails(), api.FormatCursor(c))))
	return []*edgereelv1.FeedEvent{notice}
}

// Advances reports whether the batch moves the cursor. Otherwise its watermark says nothing about
// a lag, because that of an idle shard can be a minute old.
func (b Batch) Advances() bool { return b.GetCursor().GetSeq() != b.From.GetSeq() }

// CursorAfter returns the cursor from which the feed continues after one of the batch's messages.
func (b Batch) CursorAfter(e *edgereelv1.FeedEvent) *edgereelv1.Cursor {
	if e.GetSeq() == b.GetCursor().GetSeq() {
		return b.GetCursor()
	}
	return &edgereelv1.Cursor{
		Shard: e.GetShard(), Epoch: e.GetEpoch(), Seq: e.GetSeq(), Hash: e.GetId(), Epochs: api.EpochsUpTo(b.GetCursor().GetEpochs(), e.GetSeq()),
	}
}

// EventJSON encodes an event on one line, with the field names of the schema.
func EventJSON(e *edgereelv1.FeedEvent) (json.RawMessage, error) {
	text, err := protojson.MarshalOptions{UseProtoNames: true}.Marshal(e)
	if err != nil {
		return nil, fmt.Errorf("encode event %d of shard %d: %w", e.GetSeq(), e.GetShard(), err)
	}
	var compact bytes.Buffer // protojson varies its white space between builds
	err = json.Compact(&compact, text)
	return compact.Bytes(), err
}
