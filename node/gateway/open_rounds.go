package gateway

import (
	"cmp"
	"context"
	"slices"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

const (
	usualRounds = 100
	mostRounds  = 1000
	// mostAgeSeconds is a hundred years.
	mostAgeSeconds = 100 * 365 * 24 * 3600
)

// ListOpenRounds merges the open rounds of all shards. It fails if any shard does,
// because a partial list would look complete.
func (o *operators) ListOpenRounds(ctx context.Context, req *edgereelv1.ListOpenRoundsRequest) (*edgereelv1.ListOpenRoundsResponse, error) {
	limit := cmp.Or(req.GetLimit(), usualRounds)
	switch {
	case limit > mostRounds:
		return nil, invalid("limit is %d; it must be 1 to %d", limit, mostRounds)
	case req.GetMinAgeSeconds() < 0 || req.GetMinAgeSeconds() > mostAgeSeconds:
		return nil, invalid("min_age_seconds is %d; it must be 0 to %d", req.GetMinAgeSeconds(), mostAgeSeconds)
	}
	ask := &edgereelv1.ListOpenRoundsRequest{MinAgeSeconds: req.GetMinAgeSeconds(), Limit: limit}
	answers, _, errs := eachShard[edgereelv1.ListOpenRoundsResponse](ctx, o, ask)
	all := &edgereelv1.ListOpenRoundsResponse{}
	for i, answer := range answers {
		if errs[i] != nil {
			return nil, errs[i]
		}
		all.Rounds = append(all.Rounds, answer.GetRounds()...)
		all.Total += answer.GetTotal()
		all.Positions = append(all.Positions, answer.GetPositions()...)
	}
	slices.SortStableFunc(all.Rounds, func(a, b *edgereelv1.OpenRound) int {
		return cmp.Or(cmp.Compare(a.GetSessionOpenedAtMs(), b.GetSessionOpenedAtMs()), cmp.Compare(a.GetRound().GetRound(), b.GetRound().GetRound()))
	})
	all.Rounds = all.Rounds[:min(len(all.Rounds), int(limit))]
	return all, nil
}
