package analytics

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// start gives an empty sink its starting points, and returns the stored ones, which are not nil
// for a Starting sink. earlier is nil unless this instance has seen the sink before.
func (p Pipeline) start(ctx context.Context, shards []uint32, earlier []*edgereelv1.Cursor) ([]*edgereelv1.Cursor, error) {
	sink, ok := p.Sink.(Starting)
	if !ok {
		return nil, nil
	}
	ctx, cancel := context.WithTimeout(ctx, sinkTimeout)
	defer cancel()
	starts, err := sink.Starts(ctx)
	if errors.Is(err, ErrEmpty) {
		if starts, err = p.chooseStarts(ctx, shards, earlier); err != nil {
			return nil, fmt.Errorf("find where the sink starts: %w", err)
		}
		if err = sink.Start(ctx, starts); err == nil {
			starts, err = sink.Starts(ctx)
		}
	}
	return append([]*edgereelv1.Cursor{}, starts...), err
}

func (p Pipeline) chooseStarts(ctx context.Context, shards []uint32, earlier []*edgereelv1.Cursor) (starts []*edgereelv1.Cursor, err error) {
	seeker := Seeker{p.Feed, p.Operator}
	if p.FromHead && earlier == nil {
		return seeker.Heads(ctx, shards)
	}
	if capped, ok := p.Sink.(Capped); ok {
		if starts, err = seeker.newest(ctx, shards, capped.Capacity()); err != nil {
			return nil, err
		}
	}
	if !p.FromHead {
		return starts, nil
	}
	// Starting at the head a second time would skip the events since the loss.
	var later []*edgereelv1.Cursor
	for _, shard := range shards {
		start := StartOf(earlier, shard)
		if kept := StartOf(starts, shard); kept.GetSeq() > start.GetSeq() {
			start = kept
		}
		if _, err := seeker.probe(ctx, start, false); isPruned(err) {
			start = &edgereelv1.Cursor{Shard: shard} // the feed then begins with a gap
		} else if err != nil {
			return nil, err
		}
		later = append(later, start)
	}
	return later, nil
}

// StartOf returns the starting point of a shard, which is its beginning if starts has none.
func StartOf(starts []*edgereelv1.Cursor, shard uint32) *edgereelv1.Cursor {
	if i := slices.IndexFunc(starts, func(c *edgereelv1.Cursor) bool { return c.GetShard() == shard }); i >= 0 {
		return starts[i]
	}
	return &edgereelv1.Cursor{Shard: shard}
}

// FormatStarts returns one line for each starting point.
func FormatStarts(starts []*edgereelv1.Cursor) string {
	var text strings.Builder
	for _, c := range starts {
		text.WriteString(api.FormatCursor(c) + "\n")
	}
	return text.String()
}

// ParseStarts is the inverse of FormatStarts.
func ParseStarts(text string) (starts []*edgereelv1.Cursor, _ error) {
	for line := range strings.FieldsSeq(text) {
		c, err := api.ParseCursor(line)
		if err != nil {
			return nil, err
		}
		starts = append(starts, c)
	}
	return starts, nil
}
