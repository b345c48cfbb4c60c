package experiment

import (
	"context"
	"fmt"
	"maps"
	"slices"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/audit/load"
	"github.com/edgereel/edgereel/client"
)

// triesPerShard limits the empty wallets that a run leaves behind if a shard accepts none.
const triesPerShard = 12

// openPlayers puts a player on every shard, because the run cannot see the outage of a shard
// without one. A new wallet's shard is random, so it funds a wallet only once that is known.
func (in *existing) openPlayers(ctx context.Context, group uint64) (seats []load.Seat, err error) {
	r, uncovered := in.run, maps.Clone(in.homeOf)
	count, operator := r.cfg.Scenario.Load.Players, in.ask.Operator(r.paymentToken())
	for try := 0; try < triesPerShard*len(in.homeOf) && len(seats) < count; try++ {
		label, home := fmt.Sprintf("%d-%d", group, try), r.homes[try%len(r.homes)]
		if !slices.Contains(slices.Collect(maps.Values(uncovered)), home) {
			continue
		}
		// openWallets gives this name to the label's first player, and reuses the wallet.
		opened, err := operator.OpenWallet(ctx, &edgereelv1.OpenWalletRequest{Player: r.name + "-" + label + "-1", Currency: currency, HomeRegion: home})
		if err != nil && client.CodeOf(err) != "unknown_region" {
			return nil, fmt.Errorf("open a wallet in %s: %w", home, err)
		}
		if shard := opened.GetPosition().GetShard(); uncovered[shard] != "" {
			delete(uncovered, shard)
			funded, err := r.openWallets(ctx, label, 1, 1, nil)
			if err != nil {
				return nil, err
			}
			seats = append(seats, funded...)
		}
	}
	if len(uncovered) > 0 {
		in.progress(fmt.Sprintf("%d of the %d shards have no test player, so the recovery time does not cover them; see load.players", len(uncovered), len(in.homeOf)))
	}
	others, err := r.openWallets(ctx, fmt.Sprint(group), count-len(seats), 1, nil)
	return append(seats, others...), err
}
