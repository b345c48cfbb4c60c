package brands

import (
	"strings"
	"testing"

	"github.com/edgereel/edgereel/api"
	"github.com/edgereel/edgereel/wallet"
)

func TestChange_RemovesOnlyWhatItNames(t *testing.T) {
	const (
		profile = `"profile":{"name":"SE","min_cycle_ms":3000,"game_switch_ms":9000,"round_cost_limits":[{"currency":"EUR","max_round_cost_minor":900}],"presentation":{"no_autoplay":true}}`
		game    = `"games":[{"game":"lines","modes":["base"],"version":"1.0.0"}]`
		limits  = `"levels_minor":[10],"max_round_cost_minor":50`
		offer   = `"catalogue":{` + game + `,"bets":[{"currency":"EUR",` + limits + `}]}`
		pool    = `"jackpots":{"pools":[{"id":"gold","paused":true,"currency":"EUR","games":["lines"],"tiers":[{"name":"mini","rate_ppm":1,"seed_minor":1,"odds_minor":9999}]}]}`
		all     = profile + "," + offer + "," + pool
	)
	current, err := change(t, nil, `"create":true,`+all)
	if err != nil {
		t.Fatal(err)
	}
	accepts := func(fields string) *wallet.Operator {
		t.Helper()
		next, err := change(t, current, fields)
		if err != nil {
			t.Fatalf("%s returned %v", fields, err)
		}
		return next
	}
	for _, test := range []struct{ old, new, removes string }{
		{`"min_cycle_ms":3000,`, "", "min_cycle_ms"},
		{`,"presentation":{"no_autoplay":true}`, "", "presentation/no_autoplay"},
		{profile, `"profile":{"name":"SE"}`, "game_switch_ms,min_cycle_ms,presentation/no_autoplay,round_cost_limits"},
		{profile + "," + offer, `"profile_name":"GB"`, "game_switch_ms"},
		{`,"version":"1.0.0"`, "", "games/lines/version"},
		{`"1.0.0"`, `""`, "games/lines/version"},
		{`"modes":["base"],`, "", "games/lines/modes"},
		{"," + limits, "", "bets/EUR/levels_minor,bets/EUR/max_round_cost_minor"},
		{`"1.0.0"`, `"1.0.0","bets":[{"currency":"EUR","levels_minor":[20]}]`, "games/lines/bets/EUR/max_round_cost_minor"},
		{offer, `"catalogue":{` + game + `}`, "bets"},
		{`"paused":true,`, "", "jackpots/gold/paused"},
		{game, `"games":[]`, "games/lines"},
		{offer, `"catalogue":{}`, "bets,games/lines"},
	} {
		fields := strings.Replace(all, test.old, test.new, 1)
		_, err := change(t, current, fields+`,"allow_removal":["another"]`)
		if api.DetailOf(err).GetCode() != "invalid" || !strings.Contains(err.Error(), "acme: "+test.removes) {
			t.Errorf("%+v returned %v", test, err)
		}
		if accepts(fields+`,"allow_removal":["`+strings.ReplaceAll(test.removes, ",", `","`)+`"]`) == current {
			t.Errorf("%+v changed nothing", test)
		}
	}
	for _, fields := range []string{`"profile_name":"none"`, `"remove_catalogue":true`, `"jackpots":{}`, strings.Replace(all, ":50", ":60", 1)} {
		accepts(fields)
	}
}

func TestChange_KeepsTheBetsOfAGame(t *testing.T) {
	const own, looser = `,"bets":[{"currency":"EUR","levels_minor":[10],"max_round_cost_minor":10}]`, `{"currency":"EUR","levels_minor":[10,50],"max_round_cost_minor":50}`
	for _, general := range []string{"", looser} {
		catalogue := func(ofGame string) string {
			return `"catalogue":{"bets":[` + general + `],"games":[{"game":"lines"` + ofGame + `}]}`
		}
		current, err := change(t, nil, `"create":true,"jurisdiction":"MT",`+catalogue(own))
		if err != nil {
			t.Fatal(err)
		}
		if _, err := change(t, current, catalogue("")+`,"allow_removal":["bets"]`); err == nil || !strings.Contains(err.Error(), "acme: games/lines/bets") {
			t.Errorf("with the general bets [%s], an omission returned %v", general, err)
		}
		if _, err := change(t, current, catalogue("")+`,"allow_removal":["games/lines/bets"]`); err != nil {
			t.Errorf("with the general bets [%s], a removal returned %v", general, err)
		}
	}
}

func TestChange_LeavesOutOnlyAGameWithoutSettings(t *testing.T) {
	for own, isRefused := range map[string]bool{
		``:                   false,
		`,"paused":true`:     false,
		`,"version":"1.0.0"`: true,
		`,"modes":["base"]`:  true,
		`,"bets":[{"currency":"EUR","max_round_cost_minor":20}]`: true,
	} {
		current, err := change(t, nil, `"create":true,"jurisdiction":"MT","catalogue":{"games":[{"game":"lines"`+own+`}]}`)
		if err != nil {
			t.Fatal(err)
		}
		// "games: []" in a file allows the removal of "games", which must not cover each game's settings.
		_, err = change(t, current, `"catalogue":{},"allow_removal":["games"]`)
		if (err != nil) != isRefused {
			t.Errorf("leaving out a game with %q returned %v", own, err)
		}
	}
}
