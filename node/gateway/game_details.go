package gateway

import (
	"context"
	"slices"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/edgereel/v1/edgereelv1connect"
)

const gameDetailsTimeout = 2 * time.Second

// addDetails fills in the names, stakes and actions of games whose modules this edge does
// not have. It relays the call to a voter once for each new module. If no voter responds,
// the game is listed without its details.
func (g *Gateway) addDetails(ctx context.Context, req *edgereelv1.ListGamesRequest, games []*edgereelv1.Game) {
	fill := func(game *edgereelv1.Game) bool {
		cached, _ := g.gameDetails.Load(game.GetDigest())
		known, found := cached.(*edgereelv1.Game)
		game.Name, game.StakeMultipleMinor, game.Actions = known.GetName(), known.GetStakeMultipleMinor(), known.GetActions()
		return found
	}
	if games = slices.DeleteFunc(games, fill); len(games) == 0 {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, gameDetailsTimeout)
	defer cancel()
	head := &edgereelv1.Forwarded{Procedure: edgereelv1connect.PlayerServiceListGamesProcedure, Credentials: admitted(ctx).caller.credentials}
	_, err := g.cfg.Relay.Call(ctx, head, req, func(response any) error {
		for _, game := range response.(*edgereelv1.ListGamesResponse).GetGames() {
			if game.GetStakeMultipleMinor() > 0 { // the voter has loaded the module
				g.gameDetails.Store(game.GetDigest(), game)
			}
		}
		return nil
	})
	if err != nil {
		g.cfg.Logger.DebugContext(ctx, "cannot fetch the details of games", "error", err)
	}
	for _, game := range games {
		fill(game)
	}
}
