package gateway

import (
	"context"
	"math/big"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/internal/casino/gamerules"
	"github.com/edgereel/edgereel/internal/casino/jackpot"
	"github.com/edgereel/edgereel/wallet"
)

// rtpDecimals is the precision of the built-in games' RTPs.
const rtpDecimals = 12

// addJackpotShare adds a pool's share to the RTPs of a listed game. pool may be nil.
func addJackpotShare(game *edgereelv1.Game, pool *wallet.JackpotPool) {
	if pool == nil {
		return
	}
	share := jackpot.Share(pool)
	withShare := func(text string) string {
		if rtp, ok := new(big.Rat).SetString(text); ok {
			return rtp.Add(rtp, share).FloatString(rtpDecimals)
		}
		return text
	}
	game.JackpotPool, game.JackpotRtp, game.Rtp = pool.ID, share.FloatString(rtpDecimals), withShare(game.GetRtp())
	for _, m := range game.GetModes() {
		m.Rtp = withShare(m.GetRtp())
	}
}

// withJackpotRules adds the terms of the pool, if any, that the caller plays for in a module's game.
func (g *Gateway) withJackpotRules(ctx context.Context, req *edgereelv1.GetRulesRequest, rules string) (string, error) {
	caller := admitted(ctx).principal
	profile := g.cfg.Brands.Registered(caller.GetOperator())
	if len(profile.Jackpots()) == 0 || caller.GetWallet() == "" || caller.GetDemoCurrency() != "" {
		return rules, nil
	}
	currency, known := profile.Currency(g.callersWallet(ctx).GetCurrency())
	if !known {
		return "", api.Refuse("not_here", "this node cannot read the wallet, whose currency selects the jackpot's rules")
	}
	// A page reads the terms again only when its pots change, and another node may have shown it those.
	g.cfg.Brands.Registry.CatchUp(ctx)
	profile = g.cfg.Brands.Registered(caller.GetOperator())
	for _, r := range g.cfg.Brands.Registry.State().Releases("") {
		if r.Module.String() != req.GetDigest() {
			continue
		}
		if pool := profile.ActivePool(g.cfg.ClusterID, r.Game, currency.Code); pool != nil {
			return gamerules.WithJackpot(rules, req.GetLanguage(), g.cfg.Brands.Languages(caller.GetOperator()), pool, currency)
		}
	}
	return rules, nil
}
