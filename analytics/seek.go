package analytics

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

const (
	// stridesPerShard sets how exactly Seeker.newest cuts all shards at the same time.
	stridesPerShard = 8
	// recordsPerEvent bounds its search if few records have an event, as in a small brand's feed.
	recordsPerEvent = 16
	// firstStride is the number of records in a full response of the feed.
	firstStride = 4096
)

// Seeker finds positions in a feed by reading a few of its responses.
type Seeker struct {
	Feed Feed
	// Operator is as in FollowRequest.
	Operator string
}

func isPruned(err error) bool { return api.DetailOf(err).GetCode() == "pruned" }

// probe returns the first response that is past the cursor or at the head.
func (s Seeker) probe(ctx context.Context, after *edgereelv1.Cursor, fromHead bool) (*edgereelv1.FollowResponse, error) {
	for res, err := range s.Feed.Follow(ctx, &edgereelv1.FollowRequest{After: after, Operator: s.Operator, FromHead: fromHead}) {
		if err != nil {
			return nil, fmt.Errorf("read shard %d: %w", after.GetShard(), err)
		}
		if seq := res.GetCursor().GetSeq(); seq != after.GetSeq() || seq >= res.GetHeadSeq() {
			return res, nil
		}
	}
	return nil, fmt.Errorf("read shard %d: the feed has ended", after.GetShard())
}

// Heads returns the present end of each shard.
func (s Seeker) Heads(ctx context.Context, shards []uint32) (heads []*edgereelv1.Cursor, _ error) {
	for _, shard := range shards {
		res, err := s.probe(ctx, &edgereelv1.Cursor{Shard: shard}, true)
		if err != nil {
			return nil, err
		}
		heads = append(heads, res.GetCursor())
	}
	return heads, nil
}

// BackTo returns an earlier position in a cursor's history. Its epochs let the feed detect a restore.
func BackTo(c *edgereelv1.Cursor, seq uint64) *edgereelv1.Cursor {
	earlier := &edgereelv1.Cursor{Shard: c.GetShard(), Seq: seq, Epochs: api.EpochsUpTo(c.GetEpochs(), seq)}
	if n := len(earlier.GetEpochs()); n > 0 {
		earlier.Epoch = earlier.GetEpochs()[n-1].GetEpoch()
	}
	return earlier
}

// Before returns a position that precedes the events from timeMS on, and is not past from. It
// searches backwards in growing steps, because old records may be archived or pruned.
func (s Seeker) Before(ctx context.Context, from *edgereelv1.Cursor, timeMS int64) (*edgereelv1.Cursor, error) {
	low, high := uint64(0), from.GetSeq()
	for stride := uint64(firstStride); low < high; stride *= 2 {
		stride = min(stride, (high-low+1)/2)
		middle := high - stride
		res, err := s.probe(ctx, BackTo(from, middle), false)
		if isPruned(err) {
			low = middle + 1
			continue
		} else if err != nil {
			return nil, err
		}
		events := res.GetEvents()
		switch first := slices.IndexFunc(events, func(e *edgereelv1.FeedEvent) bool { return e.GetTimeMs() >= timeMS }); {
		case first > 0:
			return BackTo(from, min(high, events[first].GetSeq()-1)), nil
		case first < 0 && res.GetGap() == nil && res.GetRewind() == nil && (len(events) > 0 || res.GetWatermarkMs() < timeMS):
			low = min(high, max(middle+1, res.GetCursor().GetSeq()))
		default:
			high = middle
		}
	}
	return BackTo(from, high), nil
}

// tail is the end of a shard, which Seeker.newest extends backwards.
type tail struct {
	start *edgereelv1.Cursor
	// timeMS is the time of the oldest event that has been seen after start.
	timeMS int64
	// idle counts the records without an event directly after start. A step can be that long.
	idle uint64
}

// newest returns the positions after which the shards together have nearly count events. It keeps
// extending the tail that begins latest, so that a busy shard gets a larger share than an idle one.
func (s Seeker) newest(ctx context.Context, shards []uint32, count uint64) (starts []*edgereelv1.Cursor, _ error) {
	heads, err := s.Heads(ctx, shards)
	if err != nil {
		return nil, err
	}
	var tails []*tail
	var records uint64
	for _, head := range heads {
		tails, records = append(tails, &tail{start: head, timeMS: math.MaxInt64}), records+head.GetSeq()
	}
	if records <= count {
		return nil, nil
	}
	stride, growing := max(1, count/uint64(stridesPerShard*len(shards))), slices.Clone(tails)
	limit := recordsPerEvent * max(count, uint64(firstStride*len(shards)))
	for found, read := uint64(0), uint64(0); len(growing) > 0 && found+stride <= count && read < limit; {
		t := slices.MaxFunc(growing, func(a, b *tail) int { return cmp.Compare(a.timeMS, b.timeMS) })
		records := min(max(stride, t.idle), t.start.GetSeq())
		longer, events, err := s.extend(ctx, *t, records)
		switch {
		case err != nil && !isPruned(err):
			return nil, err
		case records > stride && (err != nil || events > stride):
			t.idle = 0 // the long step went too far
		case err != nil || records == 0:
			growing = slices.DeleteFunc(growing, func(other *tail) bool { return other == t })
		default:
			*t, found, read = longer, found+events, read+records
		}
	}
	for _, t := range tails {
		starts = append(starts, t.start)
	}
	return starts, nil
}

// extend returns a tail with some more records, and the number of their events.
func (s Seeker) extend(ctx context.Context, t tail, records uint64) (_ tail, events uint64, _ error) {
	end := t.start.GetSeq()
	start := BackTo(t.start, end-records)
	for res, err := range s.Feed.Follow(ctx, &edgereelv1.FollowRequest{After: start, Operator: s.Operator}) {
		if err != nil {
			return t, 0, fmt.Errorf("read shard %d: %w", start.GetShard(), err)
		}
		for _, e := range res.GetEvents() {
			if e.GetSeq() <= end {
				events, t.timeMS = events+1, min(t.timeMS, e.GetTimeMs())
			}
		}
		if t.timeMS = min(t.timeMS, cmp.Or(res.GetWatermarkMs(), t.timeMS)); res.GetCursor().GetSeq() >= min(end, res.GetHeadSeq()) {
			break
		}
	}
	if t.start, t.idle = start, t.idle+records; events > 0 {
		t.idle = 0
	}
	return t, events, nil
}

// Check returns an error if the feed would not continue after a cursor.
func (s Seeker) Check(ctx context.Context, after *edgereelv1.Cursor) error {
	heads, err := s.Heads(ctx, []uint32{after.GetShard()})
	if err != nil {
		return err
	}
	if head := heads[0].GetSeq(); after.GetSeq() > head {
		return api.Refuse("invalid", "shard %d ends at sequence %d", after.GetShard(), head)
	}
	_, err = s.probe(ctx, after, false)
	return err
}

// ParsePosition accepts a cursor or SHARD:SEQ.
func ParsePosition(text string) (*edgereelv1.Cursor, error) {
	if strings.Count(text, ":") == 1 {
		text = strings.Replace(text, ":", ":0:", 1) + ":"
	}
	return api.ParseCursor(text)
}
