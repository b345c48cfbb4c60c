package cli

import (
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/brands/brandfile"
)

func brandOutputs() map[string]any {
	bets := []*edgereelv1.Bets{{Currency: "GBP", LevelsMinor: []int64{20, 100}, DefaultMinor: 20, MaxRoundCostMinor: 100}}
	profile, _ := brandfile.BuiltInProfile("GB")
	return map[string]any{
		"operator-list": newBrandsReport(&edgereelv1.Brand{
			Operator: "acme", Revision: 2, Jurisdiction: "GB", Profile: profile, MinCycleMs: 2500, TimeZone: "Europe/London",
			FrameOrigins: []string{"https://casino.example"}, RealityCheckIntervalMs: 3_600_000, HasCatalogue: true,
			Currencies: []*edgereelv1.BrandCurrency{{Currency: "BTC", Exponent: new(uint32(8)), MinStakeMinor: 100, MaxStakeMinor: 1_000_000}},
		}),
		"operator-catalogue-show": brandfile.CatalogueOf(&edgereelv1.Catalogue{
			Bets: bets, Games: []*edgereelv1.CatalogueGame{{Game: "comet-spins", Modes: []string{"base"}, Bets: bets}},
		}),
	}
}
