package brands

import (
	"strconv"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/wallet"
	"github.com/edgereel/edgereel/wallet/jackpot"
)

func TestJackpots_OnePersonCannotChangeAPot(t *testing.T) {
	const pools = `"jackpots":{"pools":[{"id":"gold","currency":"EUR","games":["lines"],"tiers":[
		{"name":"mini","rate_ppm":11,"seed_minor":22,"odds_minor":3333},{"name":"grand","rate_ppm":44,"seed_minor":55,"cap_minor":6666}]}]}`
	current, err := change(t, nil, `"create":true,"jurisdiction":"MT",`+pools)
	if err != nil {
		t.Fatal(err)
	}
	for _, test := range [][3]string{
		{"22", "23", "gold/mini cannot change"},
		{"3333", "3332", "gold/mini cannot change"},
		{"odds_minor", "cap_minor", "gold/mini cannot change"},
		{"44", "45", "gold/grand cannot change"},
		{"6666", "6665", "gold/grand cannot change"},
		{`"mini"`, `"mini","display_name":"Mini\u202e"`, "display_name of jackpot gold/mini has a line break or another control character"},
		{`"grand"`, `"grand","display_name":"Grand\n"`, "display_name of jackpot gold/grand has a line break"},
		{`"grand"`, `"grand","display_name":" "`, "display_name of jackpot gold/grand is blank"},
		{`"grand"`, `"grand","display_name":"\u200b \u3164"`, "display_name of jackpot gold/grand is blank"},
		{"lines", "line", "not a released game"},
		{"EUR", "eur", "ISO 4217"},
		{"3333", "0", "either odds_minor or cap_minor"},
	} {
		if _, err := change(t, current, strings.Replace(pools, test[0], test[1], 1)); err == nil || !strings.Contains(err.Error(), test[2]) {
			t.Errorf("%q returned %v", test, err)
		}
	}

	current.Settings.JackpotCluster = "before the restore"
	for _, step := range []struct {
		fields string
		pools  int
		held   bool
	}{
		{strings.Replace(pools, "11", "12", 1), 1, true},
		{`"catalogue":{"games":[{"game":"lines"}]}`, 1, true}, // as a program of v0.4.0 sends it
		{`"remove_catalogue":true`, 1, true},
		{`"jackpots":{}`, 0, true},
		{pools, 1, true},
		{`"resume_jackpots":true`, 1, false},
	} {
		if current, err = change(t, current, step.fields); err != nil || len(current.Jackpots()) != step.pools || current.JackpotsHeld("prod") != step.held {
			t.Fatalf("%+v led to %+v: %v", step, current.Jackpots(), err)
		}
	}
}

func TestCheckTerms_AnEndedPotPassesNoChanceToANewTier(t *testing.T) {
	id := jackpot.PotID{Operator: "acme", Pool: "gold", Currency: "EUR", Tier: "minor"}
	old := jackpot.Tier{Name: id.Tier, RatePPM: 20_000, SeedMinor: 1, CapMinor: 2001}
	// The first round contributes 400 and wins them, although its decision counted only the seed.
	book, _, err := jackpot.Book{Cluster: "prod"}.Award(wallet.JackpotReport{
		Cluster: "prod", Shard: 1, Counters: []wallet.PotCounter{{Pot: id, Contributed: wallet.PotAmount{Minor: 400}}},
		Claims: []wallet.JackpotClaim{{ID: wallet.ClaimID{Seq: 1}, Pot: id, Tier: old, Capped: wallet.CappedClaim{DropsAtMinor: 1, PotMinor: 1}}},
	})
	if err != nil || book.Pot(id).FundMinor() != 0 {
		t.Fatalf("the pot is %+v: %v", book.Pot(id), err)
	}
	for tier, allowed := range map[jackpot.Tier]bool{
		{Name: id.Tier, RatePPM: 100, SeedMinor: 10_000, CapMinor: 10_100}:   false,
		{Name: id.Tier, RatePPM: 100, SeedMinor: 10_000, CapMinor: 49_999}:   false,
		{Name: id.Tier, RatePPM: 100, SeedMinor: 10_000, CapMinor: 50_000}:   true,
		{Name: id.Tier, RatePPM: 100, SeedMinor: 10_000, OddsMinor: 500_000}: true,
	} {
		if err := checkTerms(book, nil, id, tier); (err == nil) != allowed {
			t.Errorf("%+v returned %v", tier, err)
		}
	}
	running := &wallet.Operator{Operator: id.Operator, Settings: &wallet.OperatorSettings{
		Jackpots: []jackpot.Pool{{ID: id.Pool, Currency: id.Currency, Tiers: []jackpot.Tier{old}}},
	}}
	if err := checkTerms(book, running, id, old); err != nil {
		t.Errorf("a tier that has not ended was refused: %v", err)
	}
}

func TestHasRoom(t *testing.T) {
	var book jackpot.Book
	for i := range maxPots {
		book.Pots = append(book.Pots, jackpot.Pot{ID: jackpot.PotID{Operator: "acme", Pool: strconv.Itoa(i)}})
	}
	for pot, want := range map[jackpot.PotID]bool{{Operator: "acme", Pool: "new"}: false, {Operator: "acme", Pool: "7"}: true, {Operator: "rival"}: true} {
		if hasRoom(book, pot) != want {
			t.Errorf("%v: want %t", pot, want)
		}
	}
}
