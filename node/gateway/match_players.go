package gateway

import (
	"cmp"
	"context"
	"slices"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// MatchPlayers needs every shard of the directory, because similar IDs have unrelated digests.
func (p protection) MatchPlayers(ctx context.Context, req *edgereelv1.MatchPlayersRequest) (*edgereelv1.MatchPlayersResponse, error) {
	const maxPlayers, maxSimilar = 2000, 4
	if n := len(req.GetPlayers()); n == 0 || n > maxPlayers || req.GetListId() == "" || len(req.GetListId()) > 64 {
		return nil, invalid("players must have 1 to %d ids, and list_id 1 to 64 bytes", maxPlayers)
	}
	res := &edgereelv1.MatchPlayersResponse{}
	for _, player := range req.GetPlayers() {
		if err := checkPlayer(player); err != nil {
			return nil, err
		}
		res.Matches = append(res.Matches, &edgereelv1.PlayerMatch{})
	}
	directory, err := p.wholeDirectory(ctx)
	if err != nil {
		return nil, err
	}
	found, _, errs := eachShard[edgereelv1.MatchPlayersResponse](ctx, someShards{&operators{p.Gateway}, directory.Shards()}, req)
	if err := cmp.Or(errs...); err != nil {
		return nil, err
	}
	for i, match := range res.GetMatches() {
		var similar []string
		for _, shard := range found {
			match.HasWallet = match.GetHasWallet() || shard.GetMatches()[i].GetHasWallet()
			similar = append(similar, shard.GetMatches()[i].GetSimilar()...)
		}
		slices.Sort(similar)
		similar = slices.Compact(similar)
		match.Similar = similar[:min(len(similar), maxSimilar)]
	}
	return res, nil
}
