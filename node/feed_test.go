package node_test

import (
	"context"
	"fmt"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/edgereel/v1/edgereelv1connect"
	"github.com/edgereel/edgereel/testkit/poll"
)

// followToHead reads a node's change feed. It counts the events by kind, the gaps by range,
// and the rewinds.
func (c *cluster) followToHead(ctx context.Context, i int, after *edgereelv1.Cursor) (map[string]int, *edgereelv1.Cursor, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	stream, err := edgereelv1connect.NewFeedServiceClient(c.client(i, c.operator)).Follow(ctx, &edgereelv1.FollowRequest{After: after})
	if err != nil {
		return nil, nil, err
	}
	defer func() { cancel(); _ = stream.Close() }()
	counts := map[string]int{}
	for {
		res, err := stream.Receive()
		if err != nil {
			return nil, nil, err
		}
		for _, e := range res.GetEvents() {
			counts[e.GetKind()]++
		}
		if gap := res.GetGap(); gap != nil {
			counts[fmt.Sprintf("gap %d-%d", gap.GetFromSeq(), gap.GetToSeq())]++
		}
		if res.GetRewind() != nil {
			counts["rewind"]++
		}
		if res.GetCursor().GetSeq() >= res.GetHeadSeq() {
			return counts, res.GetCursor(), nil
		}
	}
}

// awaitFeed waits until a node's feed has the given counts after a cursor, and returns its end.
func (c *cluster) awaitFeed(i int, after *edgereelv1.Cursor, want map[string]int) *edgereelv1.Cursor {
	c.t.Helper()
	return poll.Value(c.t, "follow the feed", patience, func(ctx context.Context) (*edgereelv1.Cursor, error) {
		got, end, err := c.followToHead(ctx, i, after)
		for kind, n := range want {
			if err == nil && got[kind] != n {
				err = fmt.Errorf("got %v, want %v", got, want)
			}
		}
		return end, err
	})
}
