//go:build unix

package e2e

import (
	"github.com/edgereel/edgereel/client"
)

const (
	// jackpotBrand pins a release, and has a capped and an uncapped pot that drop within about 200 rounds.
	jackpotBrand = `{"operator":"luna","create":true,"jurisdiction":"demo","reason":"contract",
		"catalogue":{"games":[{"game":"comet-spins","version":"1.0.0"},{"game":"harbor-lines"}]},
		"jackpots":{"pools":[{"id":"moon","currency":"EUR","games":["harbor-lines"],"tiers":[
			{"name":"uncapped","rate_ppm":10000,"seed_minor":10,"odds_minor":5000},
			{"name":"capped","rate_ppm":10000,"seed_minor":100,"cap_minor":600}]}]}}`
	potTopUp = `{"id":"top-up","to":{"operator":"luna","pool":"moon","currency":"EUR","tier":"uncapped"},"amount_minor":700}`
)

// winJackpots plays until both pots of jackpotBrand have dropped, and then refills them a little.
func winJackpots(h *hosts, s *script) {
	session, err := h.client.Player(s.names["winner"], s.names["lucky"]).Sit(h.t.Context(), "harbor-lines", "luck")
	h.must(err)
	won := map[string]bool{}
	for after := 0; after < 20; {
		played, err := session.Play(h.t.Context(), client.Bet{Mode: "base", StakeMinor: 300})
		h.must(err)
		if won[played.GetJackpot().GetTier()] = true; won["capped"] && won["uncapped"] {
			after++
		}
	}
	_, err = session.Close(h.t.Context())
	h.must(err)
	h.expectJackpots()
}

// expectJackpots checks that the ledger verifies with the claims that winJackpots left.
func (h *hosts) expectJackpots() {
	h.t.Helper()
	var verified struct{ Jackpots struct{ Wins, Declined int } }
	if h.ask(&verified, "ledger", "verify"); verified.Jackpots.Wins < 2 || verified.Jackpots.Declined == 0 {
		h.t.Fatalf("the ledger has %+v, want a win of each pot and a declined claim", verified.Jackpots)
	}
}
