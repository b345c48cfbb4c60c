//go:build unix

package e2e

import (
	"path/filepath"
	"strings"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/testkit/released"
)

const (
	// jackpotBrand pins a release, and has a capped and an uncapped pot.
	jackpotBrand = `{"operator":"luna","create":true,"jurisdiction":"demo","reason":"contract",
		"catalogue":{"games":[{"game":"comet-spins","version":"1.0.0"},{"game":"harbor-lines"}]},
		"jackpots":{"pools":[{"id":"moon","currency":"EUR","games":["harbor-lines"],"tiers":[
			{"name":"uncapped","rate_ppm":10000,"seed_minor":10,"odds_minor":5000},
			{"name":"capped","rate_ppm":10000,"seed_minor":100,"cap_minor":600}]}]}}`
	potTopUp = `{"id":"top-up","to":{"operator":"luna","pool":"moon","currency":"EUR","tier":"uncapped"},"amount_minor":700}`

	// namedTiers gives the capped tier a display name.
	namedTiers = `{"operator":"luna","reason":"name","jackpots":{"pools":[{"id":"moon","currency":"EUR","games":["harbor-lines"],"tiers":[
		{"name":"uncapped","rate_ppm":10000,"seed_minor":10,"odds_minor":5000},
		{"name":"capped","display_name":"` + cappedTierName + `","rate_ppm":10000,"seed_minor":100,"cap_minor":600}]}]}}`
	cappedTierName = "Πανσέληνος 満月"

	// jackpotProof is the file in auditorDir that proves a win of the capped pot.
	jackpotProof = "jackpot.json"
)

// withLowCap changes a request for jackpotBrand, so that its capped pot drops within about 50 rounds.
func withLowCap(body string) string {
	return strings.Replace(body, `"cap_minor":600`, `"cap_minor":250`, 1)
}

// lucyCalls give a script the wallet and the token of jackpotBrand's player.
var lucyCalls = []question{
	{call: "OperatorService/OpenWallet", as: "luna", body: `{"player":"lucy","currency":"EUR","home_region":"eu-west"}`, keep: map[string]string{"lucky": "answer.wallet.wallet"}},
	{call: "OperatorService/IssuePlayerToken", as: "luna", body: `{"player":"lucy","wallet":"$lucky","ttl_seconds":3600}`, keep: map[string]string{"lucy": "answer.token"}},
}

// winJackpots plays until both pots of jackpotBrand have dropped, and then refills them a little.
// It returns the proof of a round that won the capped pot.
func winJackpots(h *hosts, s *script) (proof []byte) {
	s.signIn("lucy")
	session := h.newDevice(purse{s.names["lucky"], s.names["lucy"]}, "harbor-lines")
	won := map[string]string{}
	for after := 0; after < 10; {
		played, err := session.Play(h.t.Context(), client.Bet{Mode: "base", StakeMinor: 300})
		h.must(err)
		if won[played.GetJackpot().GetTier()] = played.GetRound(); won["capped"] != "" && won["uncapped"] != "" {
			after++
		}
	}
	_, err := session.Close(h.t.Context())
	h.must(err)
	h.awaitCheckpoints()
	return []byte(h.ok(h.run("ledger", "export-round", won["capped"], "--proof")))
}

// expectJackpots checks that the ledger verifies with the claims that winJackpots left in a release's
// data, and that the pool keeps its display name. It keeps its cap rule too, unless the cluster may
// switch by itself. The flags are for `ledger verify`.
func (h *hosts) expectJackpots(r released.Release, flags ...string) {
	h.t.Helper()
	capRule, name := uint32(3), cappedTierName
	switch r {
	case released.V050:
		capRule, name = 1, ""
	case released.V060:
		capRule = 2
	}
	var verified struct{ Jackpots struct{ Wins, Declined int } }
	if h.ask(&verified, append([]string{"ledger", "verify"}, flags...)...); verified.Jackpots.Wins < 2 || capRule == 1 && verified.Jackpots.Declined == 0 {
		h.t.Fatalf("the ledger has %+v, want a win of each pot, and a declined claim under cap rule 1", verified.Jackpots)
	}
	listed, err := h.client.Operator(h.file.OperatorToken).ListJackpots(h.t.Context(), &edgereelv1.ListJackpotsRequest{Operator: "luna"})
	h.must(err)
	pools := listed.GetJackpots()
	if len(pools) == 1 && capRule == 1 && pools[0].GetCapRule() == 3 { // that switch lowers no RTP of this pool
		capRule = 3
	}
	if len(pools) != 1 || pools[0].GetCapRule() != capRule || pools[0].GetPool().GetTiers()[1].GetDisplayName() != name {
		h.t.Errorf("the brand has the pools %v, want one with cap rule %d and the display name %q", pools, capRule, name)
	}
}

// expectPotsContinue wins both stored pots again, and checks the new proof with the stored module.
func (h *hosts) expectPotsContinue() {
	h.t.Helper()
	proof := filepath.Join(h.t.TempDir(), jackpotProof)
	write(h.t, proof, winJackpots(h, newScript(h.cluster)))
	h.ok(h.runAny(verifyProof(filepath.Join(h.dir, auditorDir), proof)...))
}

// expectSwitchIsShownFirst activates a cluster whose pool has cap rule 2 and several tiers.
func (h *hosts) expectSwitchIsShownFirst() {
	h.t.Helper()
	const notice = "Under cap rule 3, jackpot moon of luna counts only"
	expectAdvice := func(want bool) {
		h.t.Helper()
		if advice := h.run("doctor").stdout; strings.Contains(advice, "edgereel cluster activate --dry-run") != want {
			h.t.Fatalf("doctor should name the switch: %t\n%s", want, advice)
		}
	}
	if out := h.ok(h.run("cluster", "activate", "--approvals", "by-token", "--dry-run", "--json")); !strings.Contains(out, `"lowered_pools"`) {
		h.t.Errorf("the dry run prints %s", out)
	}
	if r := h.run("cluster", "activate", "--dry-run"); !strings.Contains(r.stdout, notice) {
		h.t.Errorf("without the choice of approvals, the dry run prints %s%s", r.stdout, r.stderr)
	}
	expectAdvice(true)
	h.expectOutput(notice, "cluster", "activate", "--approvals", "by-token")
	expectAdvice(false)
	h.expectPotsContinue()
	h.expectJackpots(released.Latest())
}
