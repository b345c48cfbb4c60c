package gamerules

import (
	"strings"
	"testing"

	"github.com/edgereel/edgereel/wallet"
)

func TestWithJackpot(t *testing.T) {
	pool := &wallet.JackpotPool{ID: "gold", Tiers: []wallet.JackpotTier{
		{Name: "mini", RatePPM: 5000, SeedMinor: 1000, OddsMinor: 500_000}, {Name: "grand", RatePPM: 2500, SeedMinor: 50_000, CapMinor: 550_000},
	}}
	for rules, want := range map[string][]string{
		"": {`"language":"id"`, "menambah 1% ", "10,00 EUR", "0,25%"},
		`{"language":"de","lines":[[1]],"sections":[{"title":"Regeln"}]}`: {
			`"language":"de","lines":[[1]]`, "Regeln", "adds 1% ", "mini pot starts at 10.00 EUR", "grows by 0.5% ", "divided by 5000.00 EUR",
			"every 1000000.00 EUR", "limit of 5500.00 EUR", "first 4000.00 EUR", "same time",
		},
	} {
		got, err := WithJackpot(rules, "ID-id", pool, wallet.Currency{Code: "EUR", Exponent: 2})
		for _, part := range want {
			if err != nil || !strings.Contains(got, part) || strings.Contains(got, "%!") {
				t.Errorf("want %q in %s: %v", part, got, err)
			}
		}
	}
}
