package cli

import (
	"context"
	"fmt"
	"strings"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/cmd/internal/admin"
	"github.com/edgereel/edgereel/wallet"
	"github.com/edgereel/edgereel/wallet/jackpot"
	"github.com/edgereel/edgereel/web/gamerules"
)

// loweredPool is a jackpot that counts less of a round's cost after a switch of the cap rule.
type loweredPool struct {
	Operator           string `json:"operator"`
	Pool               string `json:"pool"`
	Currency           string `json:"currency"`
	Exponent           uint32 `json:"exponent"`
	MaxCostBeforeMinor int64  `json:"max_cost_before_minor"`
	MaxCostMinor       int64  `json:"max_cost_minor"` // the most of a round's cost that counts after the switch
	// ModesUnknown is set if the operator offers no mode in the pool.
	ModesUnknown bool          `json:"modes_unknown,omitempty"`
	Modes        []loweredMode `json:"modes"` // those whose RTP falls
}

type loweredMode struct {
	Game             string `json:"game"`
	Mode             string `json:"mode"`
	HighestCostMinor int64  `json:"highest_cost_minor"`
	RTPBefore        string `json:"rtp_before"` // at that cost, with the jackpot, as a decimal fraction
	RTP              string `json:"rtp"`        // the same after the switch

	change string
}

// readLoweredPools returns what the switch to cap rule 3 would take from players.
func readLoweredPools(ctx context.Context, c *admin.Client) ([]loweredPool, error) {
	list, err := c.Operator(c.Token).ListJackpots(ctx, &edgereelv1.ListJackpotsRequest{})
	if err != nil {
		return nil, fmt.Errorf("nothing was changed, because the jackpots cannot be read: %w", err)
	}
	return loweredPools(list), nil
}

func loweredPools(list *edgereelv1.ListJackpotsResponse) (pools []loweredPool) {
	for _, j := range list.GetJackpots() {
		offered := jackpot.OfferedIn(list, j)
		if !jackpot.LosesUnderEqualShares(offered.Pool) {
			continue
		}
		before, after := offered.Pool, offered.Pool
		after.CapRule = wallet.CapRuleEqualShares
		pool := loweredPool{
			Operator: j.GetOperator(), Pool: before.ID, Currency: before.Currency, Exponent: j.GetExponent(),
			MaxCostBeforeMinor: before.MaxCostMinor(), MaxCostMinor: after.MaxCostMinor(), ModesUnknown: len(offered.Modes) == 0, Modes: []loweredMode{},
		}
		for _, m := range offered.ModesAbove(pool.MaxCostMinor) {
			from, to := jackpot.LowestRTP(&before, m), jackpot.LowestRTP(&after, m)
			pool.Modes = append(pool.Modes, loweredMode{
				Game: m.GetGame(), Mode: m.GetMode(), HighestCostMinor: m.GetHighestCostMinor(), RTPBefore: from.FloatString(6), RTP: to.FloatString(6),
				change: "from " + gamerules.Percent(from) + " to " + gamerules.Percent(to),
			})
		}
		pools = append(pools, pool)
	}
	return pools
}

func (p loweredPool) describe() string {
	money := func(minor int64) string { return amount(minor, p.Exponent, p.Currency) }
	lines := []string{fmt.Sprintf("Under cap rule 3, jackpot %s of %s counts only the first %s of a round's cost, instead of %s.",
		p.Pool, p.Operator, money(p.MaxCostMinor), money(p.MaxCostBeforeMinor))}
	for _, m := range p.Modes {
		lines = append(lines, fmt.Sprintf("The RTP of mode %s of %s falls %s in a round that costs %s.", m.Mode, m.Game, m.change, money(m.HighestCostMinor)))
	}
	switch {
	case p.ModesUnknown:
		lines = append(lines, "The RTP falls in any round that costs more. The cluster has listed no modes for this pool.")
	case len(p.Modes) == 0:
		lines = append(lines, "No offered round costs more, so no RTP falls.")
	default:
		lines = append(lines, fmt.Sprintf("To keep the RTP, set max_round_cost_minor to %d or less in the operator's catalogue.", p.MaxCostMinor))
	}
	return strings.Join(lines, "\n  ") + "\n"
}
