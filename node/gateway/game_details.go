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
func (g *Gateway) addDetails(ctx context.Context, games []*edgereelv1.Game) {
	fill := func(game *edgereelv1.Game) bool {
		cached, _ := g.gameDetails.Load(game.GetDigest())
		known, found := cached.(*edgereelv1.Game)
		game.Name, game.StakeMultipleMinor, game.Actions = known.GetName(), known.GetStakeMultipleMinor(), known.GetActions()
		game.UnitStake = known.GetUnitStake()
		return found
	}
	games = slices.DeleteFunc(slices.Clone(games), hasDetails)
	if games = slices.DeleteFunc(games, fill); len(games) == 0 {
		return
	}
	for _, game := range g.gamesOfVoter(ctx).GetGames() {
		if hasDetails(game) {
			g.gameDetails.Store(game.GetDigest(), game)
		}
	}
	for _, game := range games {
		fill(game)
	}
}

// hasDetails reports whether the node that listed a game had loaded its module.
func hasDetails(game *edgereelv1.Game) bool { return game.GetStakeMultipleMinor() > 0 }

// gamesOfVoter relays the caller's ListGames. It returns nil if no voter responds.
func (g *Gateway) gamesOfVoter(ctx context.Context) (listed *edgereelv1.ListGamesResponse) {
	ctx, cancel := context.WithTimeout(ctx, gameDetailsTimeout)
	defer cancel()
	head := &edgereelv1.Forwarded{Procedure: edgereelv1connect.PlayerServiceListGamesProcedure, Credentials: admitted(ctx).caller.credentials}
	err := g.cfg.Relay.Call(ctx, head, &edgereelv1.ListGamesRequest{}, func(response any) error {
		listed = response.(*edgereelv1.ListGamesResponse)
		return nil
	})
	if err != nil {
		g.cfg.Logger.DebugContext(ctx, "cannot fetch the games from a voter", "error", err)
	}
	return listed
}
