package reconcile

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/playerid"
)

// owner is a row's claim that a wallet belongs to a player.
type owner struct{ wallet, currency, player string }

func (r *round) ownerIn(row *Row) owner { return owner{r.wallet, r.currency.Code, row.Player} }

// checkPlayers finds the rows that name another player than their round's.
func (c *Comparison) checkPlayers(ctx context.Context, directory Directory) error {
	if !c.file.hasColumn(rolePlayer) {
		c.notCompared = append(c.notCompared, "Players were not compared. If the file has the ids with which games are launched, pass --column player=HEADING.")
		return nil
	}
	owners, erased := map[owner]bool{}, 0
	for _, r := range c.rounds {
		for _, row := range r.rows {
			if r.erased {
				erased++
			} else if r.wallet != "" {
				owners[r.ownerIn(row)] = true
			}
		}
	}
	if erased > 0 {
		c.notCompared = append(c.notCompared, fmt.Sprintf("The players of some rows (%d) were not compared, because they have been erased.", erased))
	}
	anyMatches := false
	for batch := range slices.Chunk(slices.Collect(maps.Keys(owners)), playerid.MaxChecked) {
		req := &edgereelv1.CheckPlayersRequest{Operator: c.operator}
		for _, o := range batch {
			req.Wallets = append(req.Wallets, &edgereelv1.WalletOfPlayer{Wallet: o.wallet, Currency: o.currency, Player: o.player})
		}
		res, err := directory.CheckPlayers(ctx, req)
		switch code := api.DetailOf(err).GetCode(); {
		case code == "wrong_role":
			c.notCompared = append(c.notCompared, "Players were not compared, because the token lacks the permission read-players.")
			return nil
		case err != nil:
			return fmt.Errorf("check the players: %w", err)
		case len(res.GetMatches()) != len(batch):
			return fmt.Errorf("check the players: the node has checked %d of %d", len(res.GetMatches()), len(batch))
		}
		for i, matches := range res.GetMatches() {
			c.wrongOwners[batch[i]], anyMatches = !matches, anyMatches || matches
		}
	}
	if len(owners) > 0 && !anyMatches && c.file.isGuessed(rolePlayer) {
		clear(c.wrongOwners)
		c.file.ignoreRoles("it names no round's player. To compare the ids with which games are launched, pass --column player=HEADING", rolePlayer)
		return nil
	}
	return c.file.unreadablePlayer
}
