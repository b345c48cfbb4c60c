package gateway

import (
	"cmp"
	"context"
	"sync"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/playerid"
)

// CheckPlayers reads each shard's part of the directory once for the whole request.
func (o outboxes) CheckPlayers(ctx context.Context, req *edgereelv1.CheckPlayersRequest) (*edgereelv1.CheckPlayersResponse, error) {
	claims, asked := ClaimsOf(ctx), req.GetWallets()
	operator := cmp.Or(req.GetOperator(), claims.Operator)
	switch {
	case operator != claims.Operator && !claims.AuditsCluster():
		return nil, notOwnBrand(claims.Operator)
	case o.cfg.Directory == nil:
		return nil, absent("the directory of players")
	case len(asked) > playerid.MaxChecked:
		return nil, invalid("the request has %d wallets: send at most %d", len(asked), playerid.MaxChecked)
	case !o.cfg.Brands.IsSeamless(ctx, operator, true):
		return nil, invalid("operator %.64q is not seamless", operator)
	}
	directory, err := o.directoryOf(ctx, operator)
	if err != nil {
		return nil, err
	}
	lookups, places := map[uint32][][]byte{}, map[uint32][]int{}
	for i, w := range asked {
		lookup := o.cfg.Directory.Lookup(operator, w.GetPlayer(), w.GetCurrency())
		id := directory.Of(int(lookup[0])).ID
		lookups[id], places[id] = append(lookups[id], lookup[:]), append(places[id], i)
	}
	shards := directory.Shards()
	matches, errs := make([]bool, len(asked)), make([]error, len(shards))
	var work sync.WaitGroup
	for i, shard := range shards {
		if len(lookups[shard.ID]) == 0 {
			continue
		}
		work.Go(func() {
			res, err := o.readDirectory(ctx, shard, &edgereelv1.ReadDirectoryRequest{Lookups: lookups[shard.ID]}, leaderFirst)
			found := res.GetByLookup()
			if err != nil || len(found) != len(places[shard.ID]) {
				errs[i] = cmp.Or[error](err, api.Refuse("unavailable", "the player directory in shard %d answered for only some of the players", shard.ID))
				return
			}
			for k, place := range places[shard.ID] {
				matches[place] = found[k] != "" && found[k] == asked[place].GetWallet()
			}
		})
	}
	work.Wait()
	if err := cmp.Or(errs...); err != nil {
		return nil, err
	}
	return &edgereelv1.CheckPlayersResponse{Matches: matches}, nil
}
