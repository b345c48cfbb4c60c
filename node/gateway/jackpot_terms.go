package gateway

import (
	"context"
	"math/big"
	"slices"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/wallet"
	"github.com/edgereel/edgereel/wallet/jackpot"
	"github.com/edgereel/edgereel/web/gamerules"
)

// rtpDecimals is the precision of the built-in games' RTPs.
const rtpDecimals = 12

// addJackpotShare adds a pool's share to the RTPs of a listed game. Each mode gets the share of its most
// expensive round, so that no round returns less than is listed. pool may be nil.
func (g *Gateway) addJackpotShare(game *edgereelv1.Game, profile *wallet.Operator, pool *wallet.JackpotPool) {
	if pool == nil {
		return
	}
	game.JackpotPool = pool.ID
	for i, m := range game.GetModes() {
		costMinor := g.cfg.Brands.HighestCostMinor(profile, game.GetId(), pool.Currency, wallet.Mode{Name: m.GetName(), CostX100: m.GetCostX100()})
		share := jackpot.ShareAt(pool, costMinor)
		m.JackpotRtp = share.FloatString(rtpDecimals)
		if rtp, ok := new(big.Rat).SetString(m.GetRtp()); ok {
			m.Rtp = rtp.Add(rtp, share).FloatString(rtpDecimals)
		}
		if i == 0 {
			game.Rtp, game.JackpotRtp = m.GetRtp(), m.GetJackpotRtp()
		}
	}
}

// jackpotModes returns the modes that the pools' operators offer in them.
func (g *Gateway) jackpotModes(jackpots []*edgereelv1.Jackpot) (modes []*edgereelv1.JackpotMode) {
	games := g.cfg.Games()
	for _, j := range jackpots {
		profile, pool := g.cfg.Brands.Registered(j.GetOperator()), j.GetPool()
		for _, game := range games {
			if !slices.Contains(pool.GetGames(), game.ID) {
				continue
			}
			if version := profile.PinnedVersion(game.ID); version != "" {
				game = g.cfg.PinnedGame(game.ID, version)
			}
			for _, m := range game.Modes {
				if costMinor := g.cfg.Brands.HighestCostMinor(profile, game.ID, pool.GetCurrency(), wallet.Mode{Name: m.Name, CostX100: m.CostX100}); costMinor > 0 {
					modes = append(modes, &edgereelv1.JackpotMode{
						Operator: j.GetOperator(), Pool: pool.GetId(), Game: game.ID, Mode: m.Name, GameRtp: m.RTP, HighestCostMinor: costMinor,
					})
				}
			}
		}
	}
	return modes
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
	var module registry.Digest
	_ = module.UnmarshalText([]byte(req.GetDigest())) // no release has the zero digest
	for _, r := range g.cfg.Brands.Registry.State().ReleasesOfModule(module) {
		if pool := profile.ActivePool(g.cfg.ClusterID, r.Game, currency.Code); pool != nil {
			return gamerules.WithJackpot(rules, req.GetLanguage(), g.cfg.Brands.Languages(caller.GetOperator()), pool, currency)
		}
	}
	return rules, nil
}
