package client_test

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/edgereel/v1/edgereelv1connect"
	"github.com/edgereel/edgereel/client"
)

// scriptedFeed has sequences up to 4 on "us", and up to 2 on "eu", which then fails and stalls. "ap" is an edge.
type scriptedFeed struct {
	edgereelv1connect.UnimplementedFeedServiceHandler

	node string
}

func (f scriptedFeed) Follow(ctx context.Context, req *edgereelv1.FollowRequest, stream edgereelv1connect.FeedServiceFollowServerStream) error {
	for seq := req.GetAfter().GetSeq() + 1; seq <= map[string]uint64{"eu": 2, "us": 4}[f.node]; seq++ {
		if err := stream.Send(&edgereelv1.FollowResponse{Cursor: &edgereelv1.Cursor{Seq: seq, Hash: f.node}}); err != nil {
			return err
		}
	}
	switch f.node {
	case "eu":
		if req.GetAfter() == nil {
			return api.Refuse("unavailable", "no quorum")
		}
		<-ctx.Done()
		return ctx.Err()
	case "us":
		return api.Refuse("history_missing", "sequence 5 is missing")
	}
	return api.Refuse("unknown_shard", "no replica")
}

func TestFeed_FailsOverAndReportsTheCause(t *testing.T) {
	inBubble(t, nil, func(t *testing.T, c *client.Client, _ *bank, _ network) {
		var got []string
		feed := c.Feed(func() (string, error) { return "token", nil })
		for res, err := range feed.Follow(t.Context(), &edgereelv1.FollowRequest{}) {
			if err != nil {
				got = append(got, client.CodeOf(err))
			} else {
				got = append(got, fmt.Sprint(res.GetCursor().GetHash(), res.GetCursor().GetSeq()))
			}
		}
		if want := "eu1 eu2 us3 us4 history_missing"; strings.Join(got, " ") != want {
			t.Errorf("got %s, want %s", got, want)
		}
	})
}
