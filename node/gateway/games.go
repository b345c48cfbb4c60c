package gateway

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"sync"

	"google.golang.org/protobuf/proto"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/router"
)

// SetGame enables or disables a game. It calls all shards concurrently, so that a game
// that pays incorrectly stops on every reachable shard. If some shards fail, the call
// can safely be retried.
func (o *operators) SetGame(ctx context.Context, req *edgereelv1.SetGameRequest) (*edgereelv1.SetGameResponse, error) {
	answers, err := everywhere[edgereelv1.SetGameResponse](ctx, o, "game "+strconv.Quote(req.GetGame()), req)
	if err != nil {
		return nil, err
	}
	all := &edgereelv1.SetGameResponse{}
	for _, answer := range answers {
		all.Positions = append(all.Positions, answer.GetPositions()...)
	}
	return all, nil
}

// SetOperator changes an operator's profile in every shard.
func (o *operators) SetOperator(ctx context.Context, req *edgereelv1.SetOperatorRequest) (*edgereelv1.SetOperatorResponse, error) {
	if res, err := (brandService{o.Gateway}).setOperator(ctx, req); res != nil || err != nil {
		return res, err
	}
	answers, err := everywhere[edgereelv1.SetOperatorResponse](ctx, o, "operator "+strconv.Quote(req.GetOperator()), req)
	if err != nil {
		return nil, err
	}
	all := &edgereelv1.SetOperatorResponse{}
	for _, answer := range answers {
		all.Positions = append(all.Positions, answer.GetPositions()...)
	}
	return all, nil
}

// ConfirmClocks makes every shard adopt the current time of its voters' clocks,
// however far they have jumped. An administrator calls it after correcting the clocks.
func (o *operators) ConfirmClocks(ctx context.Context, req *edgereelv1.ConfirmClocksRequest) (*edgereelv1.ConfirmClocksResponse, error) {
	if req.GetReason() == "" || len(req.GetReason()) > 256 {
		return nil, invalid("the reason must have 1 to 256 bytes")
	}
	answers, err := everywhere[edgereelv1.ConfirmClocksResponse](ctx, o, "the time", req)
	if err != nil {
		return nil, err
	}
	all := &edgereelv1.ConfirmClocksResponse{}
	for _, answer := range answers {
		all.Positions = append(all.Positions, answer.GetPositions()...)
	}
	return all, nil
}

// everywhere sends an administrative call to all shards concurrently. The string
// argument names the thing being changed. It appears in the error if only some shards
// succeed.
func everywhere[T any, R interface {
	*T
	proto.Message
}](ctx context.Context, o *operators, what string, req proto.Message) ([]R, error) {
	answers, shards, errs := eachShard[T, R](ctx, o, req)
	return answers, partialFailure(what, shards, errs)
}

// eachShard sends a call to all shards concurrently and returns each shard's response
// and error.
func eachShard[T any, R interface {
	*T
	proto.Message
}](ctx context.Context, o shardCaller, req proto.Message) ([]R, []router.Shard, []error) {
	shards := o.allShards()
	answers, errs := make([]R, len(shards)), make([]error, len(shards))
	var work sync.WaitGroup
	for i, shard := range shards {
		work.Go(func() {
			answers[i] = new(T)
			errs[i] = o.routeTo(ctx, shard, req, answers[i])
		})
	}
	work.Wait()
	return answers, shards, errs
}

// partialFailure combines the per-shard errors of a cluster-wide change. If some
// shards failed but at least one may have applied the change, the error has the code
// shards_left. If the change was definitely applied nowhere, partialFailure returns
// one shard's error, preferring a retryable error.
func partialFailure(what string, shards []router.Shard, errs []error) error {
	var done, left []string
	var refused error
	effect := edgereelv1.Effect_EFFECT_NOT_APPLIED
	for i, err := range errs {
		if err == nil {
			done = append(done, fmt.Sprint(shards[i].ID))
			continue
		}
		detail := api.DetailOf(err)
		left = append(left, fmt.Sprintf("%d (%s)", shards[i].ID, detail.GetCode()))
		switch {
		case detail.GetEffect() == edgereelv1.Effect_EFFECT_UNKNOWN:
			effect, refused = edgereelv1.Effect_EFFECT_UNKNOWN, err
		case refused == nil, effect == edgereelv1.Effect_EFFECT_NOT_APPLIED:
			effect, refused = detail.GetEffect(), err
		}
	}
	switch {
	case refused == nil:
		return nil
	case len(done) == 0 && (effect != edgereelv1.Effect_EFFECT_UNKNOWN || isRedirect(refused)):
		return refused
	case len(done) == 0:
		done = []string{"none for sure"}
	}
	return api.Refuse("shards_left", "%s is switched in shards: %s; left: %s", what, strings.Join(done, ", "), strings.Join(left, ", "))
}

// isRedirect reports whether an error names the nodes that can serve the call.
func isRedirect(err error) bool { return len(api.DetailOf(err).GetNodes()) > 0 }
