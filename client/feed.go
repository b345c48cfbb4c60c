package client

import (
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"time"

	"connectrpc.com/connect/v2"
	"connectrpc.com/connect/v2/connecthttp"
	"google.golang.org/protobuf/proto"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/edgereel/v1/edgereelv1connect"
	"github.com/edgereel/edgereel/internal/wait"
)

const (
	// feedSilence is how long a node may send nothing, not even a heartbeat.
	feedSilence = 15 * time.Second
	// feedPause is the delay after every node has failed once.
	feedPause = 250 * time.Millisecond
)

// feedOptions declines gzip for the feed, because compressing an event would cost the voter
// more CPU time than reading and sending it.
func feedOptions(spec connect.Spec) []connecthttp.Option {
	if spec.Procedure != edgereelv1connect.FeedServiceFollowProcedure {
		return nil
	}
	return []connecthttp.Option{connecthttp.WithCompressors()}
}

// Feed reads the change feed. It is safe for concurrent use.
type Feed struct {
	c     *Client
	token func() (string, error)
}

// Feed returns a Feed. It calls token for each new stream, so the token of an auditor or an
// operator can be replaced before it expires.
func (c *Client) Feed(token func() (string, error)) *Feed { return &Feed{c, token} }

// Shards lists the shards to follow. Call it again when a response has a higher ShardCount.
func (f *Feed) Shards(ctx context.Context) (shards []uint32, err error) {
	err = f.onAnyNode(ctx, func(ctx context.Context, n *node) error {
		ctx, cancel := context.WithTimeout(ctx, operateCall)
		defer cancel()
		res, err := n.DescribeFeed(ctx, &edgereelv1.DescribeFeedRequest{})
		shards = res.GetShards()
		return err
	})
	return shards, err
}

// Follow yields the responses for one shard, including heartbeats. If a voter fails, it
// continues on another without a duplicate or a gap. The caller must handle the Rewind and
// Gap of a response, and must not modify its cursor.
//
// It ends with an error when ctx is done, when a node refuses the request and no other serves
// it, or when none has responded for Config.Budget. The caller can resume from its last cursor.
func (f *Feed) Follow(ctx context.Context, request *edgereelv1.FollowRequest) iter.Seq2[*edgereelv1.FollowResponse, error] {
	return func(yield func(*edgereelv1.FollowResponse, error) bool) {
		next, more := proto.CloneOf(request), true
		deliver := func(res *edgereelv1.FollowResponse) bool {
			if err := checkFeedVersion(res); err != nil {
				more = false
				yield(nil, err)
				return false
			}
			next.After = res.GetCursor()
			more = yield(res, nil)
			return more
		}
		for more {
			if err := f.onAnyNode(ctx, func(ctx context.Context, n *node) error { return n.follow(ctx, next, deliver) }); err != nil {
				yield(nil, err)
				return
			}
			if more {
				wait.For(ctx, feedPause)
			}
		}
	}
}

func checkFeedVersion(res *edgereelv1.FollowResponse) error {
	for _, e := range res.GetEvents() {
		if e.GetVersion() > api.FeedVersion {
			return &Error{Effect: NotApplied, Code: "unsupported_version", Hint: "Upgrade this client.", Err: fmt.Errorf("an event has version %d", e.GetVersion())}
		}
	}
	return nil
}

// follow reads one stream until it ends. It returns an error only if there was no response,
// because a lasting error recurs on the next stream.
func (n *node) follow(ctx context.Context, request *edgereelv1.FollowRequest, deliver func(*edgereelv1.FollowResponse) bool) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	silence := time.AfterFunc(feedSilence, cancel)
	defer silence.Stop()
	attemptOf(ctx).receiving = func() { silence.Reset(feedSilence) }
	stream, err := n.Follow(ctx, request)
	if err != nil {
		return err
	}
	defer func() {
		cancel() // otherwise Close would wait for the end of the stream
		_ = stream.Close()
	}()
	res, err := stream.Receive()
	if errors.Is(err, io.EOF) {
		return io.ErrUnexpectedEOF
	} else if err != nil {
		return err
	}
	for err == nil && silence.Stop() && deliver(res) {
		silence.Reset(feedSilence)
		res, err = stream.Receive()
	}
	return nil
}

// onAnyNode tries the nodes, nearest first, until call succeeds. One node's refusal is not
// final, because that node may be an edge or lack a part of the journal.
func (f *Feed) onAnyNode(ctx context.Context, call func(context.Context, *node) error) error {
	p := &progress{}
	for began := f.c.cfg.Now(); ; wait.For(ctx, feedPause) {
		token, err := f.token()
		if err != nil {
			return &Error{Effect: NotApplied, Code: "token_missing", Err: err}
		}
		refused, retryable := false, false
		for _, i := range f.c.order() {
			attemptCtx, info := connect.NewClientContext(context.WithValue(ctx, attemptKey{}, &attempt{token: token}))
			info.RequestHeader().Set("Authorization", "Bearer "+token)
			err := call(attemptCtx, f.c.nodes[i])
			if err == nil {
				return nil
			} else if ctx.Err() != nil {
				return ctx.Err()
			}
			failed := classify(err)
			elsewhere := failed.detail.GetCode() == "unknown_shard" || connect.CodeOf(err) == connect.CodeUnimplemented
			if p.attempts++; p.attempts == 1 || !elsewhere && !refused {
				p.last = failed
			}
			refused = refused || failed.effect == NotApplied && !elsewhere
			retryable = retryable || failed.effect != NotApplied && !elsewhere
		}
		switch {
		case !retryable:
			return p.fail(NotApplied)
		case refused || f.c.cfg.Now().Sub(began) >= f.c.cfg.Budget:
			return p.fail(NotAppliedRetryable)
		}
	}
}
