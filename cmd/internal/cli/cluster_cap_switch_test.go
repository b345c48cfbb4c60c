package cli

import (
	"strings"
	"testing"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/wallet/jackpot"
)

func TestLoweredPools(t *testing.T) {
	capped := []jackpot.Tier{{Name: "mini", RatePPM: 5000, SeedMinor: 1000, CapMinor: 1500}, {Name: "grand", RatePPM: 2500, SeedMinor: 50_000, CapMinor: 550_000}}
	uncapped := []jackpot.Tier{{Name: "mini", RatePPM: 5000, OddsMinor: 1500}, {Name: "grand", RatePPM: 2500, OddsMinor: 550_000}}
	for name, test := range map[string]struct {
		tiers    []jackpot.Tier
		from     uint8
		buyMinor int64
		want     string
	}{
		"a buy between the limits": {capped, 2, 37_500, "first 249.88 EUR of a round's cost, instead of 499.75 EUR.\n  The RTP of mode buy of comet falls from 99.3% to 98.3658% in a round that costs 375.00 EUR.\n  To keep"},
		"a buy at the new limit":   {capped, 2, 24_988, "so no RTP falls"},
		"a pool without modes":     {capped, 2, 0, "The RTP falls in any round that costs more"},
		"a single tier":            {capped[:1], 2, 1e6, ""},
		"no cap":                   {uncapped, 0, 1e6, ""},
		"a limit that rises":       {capped, 0, 1e6, ""},
		"a repeated switch":        {capped, 3, 1e6, ""},
	} {
		j := jackpot.Describe(&jackpot.Pool{ID: "gold", Currency: "EUR", CapRule: test.from, Tiers: test.tiers})
		j.Exponent = 2
		list := &edgereelv1.ListJackpotsResponse{Jackpots: []*edgereelv1.Jackpot{j}}
		if test.buyMinor > 0 {
			list.Modes = []*edgereelv1.JackpotMode{
				{Pool: "gold", Game: "comet", Mode: "base", GameRtp: "0.965", HighestCostMinor: 500},
				{Pool: "gold", Game: "comet", Mode: "buy", GameRtp: "0.965", HighestCostMinor: test.buyMinor},
			}
		}
		var got strings.Builder
		for _, pool := range loweredPools(list) {
			got.WriteString(pool.describe())
		}
		if !strings.Contains(got.String(), test.want) || test.want == "" && got.Len() > 0 {
			t.Errorf("%s: got %q, want %q", name, &got, test.want)
		}
	}
}
