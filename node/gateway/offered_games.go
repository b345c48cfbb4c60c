package gateway

import (
	"context"
	"slices"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/wallet"
)

// offeredGames applies the catalogue and the jurisdiction of the caller's operator to a list
// of games. An operator still sees the games that it could add, as not enabled. So does a
// player who has a round to finish in one.
func (g *Gateway) offeredGames(ctx context.Context, games []*edgereelv1.Game) []*edgereelv1.Game {
	caller := admitted(ctx).principal
	profile := g.cfg.Brands.Registered(caller.GetOperator())
	if profile == nil {
		return games
	}
	if g.isEdge() { // it knows neither the wallet's currency nor its open rounds
		if listed := g.gamesOfVoter(ctx); listed != nil {
			return listed.GetGames()
		}
	}
	own := g.callersWallet(ctx)
	openModes := map[string]string{}
	for _, session := range own.GetSessions() {
		if round := session.GetOpenRound(); round != nil {
			openModes[session.GetGame()] = round.GetMode()
		}
	}
	for _, game := range games {
		allowed := allowedModes(profile, game, own.GetCurrency())
		game.Enabled = game.GetEnabled() && len(allowed) > 0
		if caller.GetDemoCurrency() == "" {
			g.addJackpotShare(game, profile, profile.ActivePool(g.cfg.ClusterID, game.GetId(), own.GetCurrency()))
		}
		if caller.GetWallet() != "" {
			game.Modes = slices.DeleteFunc(game.Modes, func(m *edgereelv1.Mode) bool {
				return !slices.Contains(allowed, m.GetName()) && m.GetName() != openModes[game.GetId()]
			})
		}
	}
	return slices.DeleteFunc(games, func(game *edgereelv1.Game) bool { return len(game.GetModes()) == 0 && openModes[game.GetId()] == "" })
}

func allowedModes(profile *wallet.Operator, game *edgereelv1.Game, currency string) (names []string) {
	offer, offered := profile.Offer(game.GetId(), currency)
	for _, m := range game.GetModes() {
		if offered && offer.AllowsMode(m.GetName(), m.GetCostX100()) {
			names = append(names, m.GetName())
		}
	}
	return names
}

// callersWallet returns a player's wallet, or nil if the caller has none or it cannot be read.
func (g *Gateway) callersWallet(ctx context.Context) *edgereelv1.Wallet {
	id := admitted(ctx).principal.GetWallet()
	if id == "" || g.isEdge() {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, gameDetailsTimeout/2)
	defer cancel()
	res, _ := (&players{g}).readWallet(ctx, &edgereelv1.GetWalletRequest{Wallet: id, Stale: true})
	return res.GetWallet()
}
