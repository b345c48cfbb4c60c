package node_test

import (
	"strings"
	"testing"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/edgereel/v1/edgereelv1connect"
)

func longURL(sizeBytes int) string {
	return ("https://casino.example/" + strings.Repeat("x", sizeBytes))[:sizeBytes]
}

// testRulesAndHistory makes a page's calls at the edge, with the longest URLs in its token.
func (c launchCluster) testRulesAndHistory(t *testing.T) {
	c.newPlayer(t, "reader", "us-east", 100_000)
	launch := realLaunch("reader", "comet-spins")
	launch.LobbyUrl, launch.CashierUrl = longURL(1024), longURL(512)
	p := c.enter(t, c.operator, launch)
	access := returns(t, "", c.launches(launchEdge, p.token).Renew, &edgereelv1.RenewRequest{}).GetAccess()
	lobby := edgereelv1connect.NewLobbyServiceClient(c.client(launchEdge, p.token))
	rules := returns(t, "", lobby.GetRules, &edgereelv1.GetRulesRequest{Digest: access.GetModuleDigest(), Language: "id-ID"})
	if access.GetCashierUrl() != launch.GetCashierUrl() || !strings.Contains(rules.GetRulesJson(), "Cara menang") {
		t.Errorf("the cashier is %q, and the rules are %s", access.GetCashierUrl(), rules)
	}
	returns(t, "unknown_blob", lobby.GetRules, &edgereelv1.GetRulesRequest{Digest: strings.Repeat("1", 64)})
	returns(t, "wrong_game", lobby.ListPlayerRounds, &edgereelv1.ListPlayerRoundsRequest{Wallet: p.wallet, Game: launchGame})

	session, plays := c.openSession(t, p, "comet-spins", "k"), c.plays(1, p)
	wins, firstSteps, lastSteps := map[string]int64{}, map[string]uint64{}, map[string]uint64{}
	var last *edgereelv1.PlayResponse
	for step := uint64(1); step < 220 || last.GetRoundOpen(); step++ { // more than one page
		req := &edgereelv1.PlayRequest{Wallet: p.wallet, Session: session, Step: step, Action: 1}
		if !last.GetRoundOpen() {
			req.Mode, req.StakeMinor = "buy", 10
		}
		last = returns(t, "", plays.Play, req)
		wins[last.GetRound()], lastSteps[last.GetRound()] = last.GetRoundWinMinor(), step
		if req.GetStakeMinor() > 0 {
			firstSteps[last.GetRound()] = step
		}
	}
	ask := &edgereelv1.ListPlayerRoundsRequest{Wallet: p.wallet, Game: "comet-spins"}
	for more := true; more; more = ask.GetCursor() != "" {
		page := returns(t, "", lobby.ListPlayerRounds, ask)
		for _, round := range page.GetRounds() {
			if win, played := wins[round.GetRound()]; !played || round.GetPaidMinor() != win || round.GetCostMinor() != 750 {
				t.Errorf("got %s, want it once with a win of %d", round, win)
			}
			if step := firstSteps[round.GetRound()]; round.GetSession() != session || round.GetFirstStep() != step || round.GetMode() != "buy" || round.GetStakeMinor() != 10 {
				t.Errorf("got %s, want a buy at a stake of 10 in step %d of %s", round, step, session)
			}
			if step := lastSteps[round.GetRound()]; round.GetLastStep() != step {
				t.Errorf("got %s, want it to end in step %d", round, step)
			}
			delete(wins, round.GetRound())
		}
		ask.Cursor = page.GetNextCursor()
	}
	if len(wins) > 0 {
		t.Errorf("these rounds are not listed: %v", wins)
	}
}
