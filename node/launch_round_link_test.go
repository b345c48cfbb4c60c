package node_test

import (
	"bytes"
	"fmt"
	"math/bits"
	"strings"
	"testing"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/edgereel/v1/edgereelv1connect"
	"github.com/edgereel/edgereel/api/token"
)

// link returns the page and the token of a round's link.
func (c launchCluster) link(t *testing.T, operator, round string) (page, bearer string) {
	t.Helper()
	url := retried(t, c.roundLinks(launchEdge, operator).LinkRound, &edgereelv1.LinkRoundRequest{Round: round, Language: "id"}).GetUrl()
	page, bearer, _ = strings.Cut(url, "#round=")
	return page, bearer
}

// readLinked returns the last page of a link's round, with the steps of all pages.
func (c launchCluster) readLinked(t *testing.T, bearer string) (round *edgereelv1.GetLinkedRoundResponse, pages int) {
	t.Helper()
	for ; pages == 0 || round.GetNextCursor() != ""; pages++ {
		page := retried(t, c.roundLinks(launchEdge, bearer).GetLinkedRound, &edgereelv1.GetLinkedRoundRequest{Cursor: round.GetNextCursor()})
		page.Steps, round = append(round.GetSteps(), page.GetSteps()...), page
	}
	return round, pages
}

// testRoundLinks covers who gets a link and how it ends. TestAuthorization tries its token on every other procedure.
func (c launchCluster) testRoundLinks(t *testing.T) {
	p := c.newPlayer(t, "disputer", "us-east", 10_000)
	session := c.openSession(t, p, launchGame, "k")
	var played []*edgereelv1.PlayResponse
	for step := range uint64(3) {
		played = append(played, retried(t, c.plays(0, p).Play, &edgereelv1.PlayRequest{Wallet: p.wallet, Session: session, Step: step + 1, Mode: "base", StakeMinor: 20}))
	}
	disputed, admin := played[1], c.client(0, c.operator)
	returns(t, "", edgereelv1connect.NewOperatorServiceClient(admin).BlockPlayer, &edgereelv1.BlockPlayerRequest{Player: p.name, Key: "b", Person: "staff", Reason: "test"})
	desk := retried(t, edgereelv1connect.NewStaffServiceClient(admin).IssuePersonalToken,
		&edgereelv1.IssuePersonalTokenRequest{Operator: "acme", Subject: "desk", Roles: []string{token.RoleReadPlayers}, TtlSeconds: 3600}).GetToken()

	page, bearer := c.link(t, desk, disputed.GetRound())
	round, _ := c.readLinked(t, bearer)
	if !strings.HasSuffix(page, "/play/acme/?edgereel-round") || round.GetRound() != disputed.GetRound() || round.GetCostMinor() != 20 || round.GetCurrency() != "EUR" {
		t.Errorf("%s shows {%v}", page, round)
	}
	expectSteps(t, round, disputed)
	if round.GetEnding() == nil || round.GetEnding().GetPaidMinor() != disputed.GetWinMinor() || round.GetLanguage() != "id" || len(round.GetLanguageFiles()) == 0 {
		t.Errorf("the round ends with {%v}, in the language %q", round.GetEnding(), round.GetLanguage())
	}
	for cursor := range 12 { // no cursor leads to the rounds before or after it
		other := returns(t, "", c.roundLinks(0, bearer).GetLinkedRound, &edgereelv1.GetLinkedRoundRequest{Cursor: fmt.Sprint(cursor)})
		if len(other.GetSteps()) > 0 {
			expectSteps(t, other, disputed)
		}
	}
	named := returns(t, "", c.roundLinks(0, bearer).GetLinkedRound, &edgereelv1.GetLinkedRoundRequest{Round: played[0].GetRound()})
	expectSteps(t, named, disputed) // a link cannot name another round
	blocks := edgereelv1connect.NewProtectionServiceClient(c.client(launchEdge, desk)).ListBlocks
	if owner := retried(t, blocks, &edgereelv1.ListBlocksRequest{Wallet: p.wallet}); owner.GetPlayer() != p.name || len(owner.GetBlocks()) != 1 {
		t.Errorf("the wallet leads to {%v}", owner)
	}
	rival, err := c.issuer(t, cluster1, 0).Operator("rival", []string{token.RoleOperator}, time.Hour)
	must(t, err)
	returns(t, "unknown_player", edgereelv1connect.NewProtectionServiceClient(c.client(0, rival)).ListBlocks, &edgereelv1.ListBlocksRequest{Wallet: p.wallet})
	read := &edgereelv1.GetLinkedRoundRequest{}
	returns(t, "invalid", c.roundLinks(0, bearer).GetLinkedRound, &edgereelv1.GetLinkedRoundRequest{Cursor: "first"})
	for id, code := range map[string]string{p.wallet + "-99": "unknown_round", p.wallet: "invalid", strings.Repeat("5f", 16) + "-win": "invalid", "": "invalid"} {
		returns(t, code, c.roundLinks(0, desk).LinkRound, &edgereelv1.LinkRoundRequest{Round: id})
	}
	foreign, err := c.issuer(t, cluster1, 0).RoundLinkBy(token.Claims{Operator: "rival"}, token.RoundLink{Round: disputed.GetRound()}, time.Minute)
	must(t, err)
	returns(t, "wrong_operator", c.roundLinks(0, foreign).GetLinkedRound, read)

	for ahead, code := range map[time.Duration]string{0: "", 15 * time.Minute: "token_expired"} {
		claims, err := token.Peek(bearer)
		must(t, err)
		older, err := c.issuer(t, cluster1, -ahead).RoundLinkBy(claims, *claims.RoundLink, time.Until(claims.Expires))
		must(t, err)
		returns(t, code, c.roundLinks(0, older).GetLinkedRound, read)
	}
	returns(t, "", edgereelv1connect.NewTrustServiceClient(admin).Revoke, &edgereelv1.RevokeRequest{Holder: "acme/desk"})
	returns(t, "token_revoked", c.roundLinks(0, bearer).GetLinkedRound, read)
}

// testLinkedSteps follows an open round, whose steps are more than a page apart.
func (c launchCluster) testLinkedSteps(t *testing.T) {
	p := c.newPlayer(t, "lingerer", "eu-west", 1_000_000)
	bonus, other := c.openSession(t, p, "comet-spins", "k"), c.openSession(t, p, launchGame, "other")
	played := []*edgereelv1.PlayResponse{retried(t, c.plays(0, p).Play, &edgereelv1.PlayRequest{Wallet: p.wallet, Session: bonus, Step: 1, Mode: "buy", StakeMinor: 10})}
	for step := range uint64(130) {
		retried(t, c.plays(0, p).Play, &edgereelv1.PlayRequest{Wallet: p.wallet, Session: other, Step: step + 1, Mode: "base", StakeMinor: 20})
	}
	_, bearer := c.link(t, c.operator, played[0].GetRound())
	round, _ := c.readLinked(t, bearer)
	if expectSteps(t, round, played...); round.GetEnding() != nil {
		t.Errorf("an open round ends with {%v}", round.GetEnding())
	}
	launched := c.enter(t, c.operator, realLaunch(p.name, "comet-spins"))
	own := retried(t, c.roundLinks(launchEdge, launched.token).GetLinkedRound, &edgereelv1.GetLinkedRoundRequest{Round: played[0].GetRound(), Language: "id"})
	if expectSteps(t, own, played...); own.GetGameName() != "Comet Spins" || len(own.GetActions()) == 0 || !strings.Contains(own.GetRulesJson(), "Cara menang") {
		t.Errorf("the player gets {%v}", own)
	}
	returns(t, "wrong_game", c.roundLinks(0, launched.token).GetLinkedRound, &edgereelv1.GetLinkedRoundRequest{Round: p.wallet + "-2"})
	last := played[0]
	for last.GetRoundOpen() {
		action := uint32(bits.TrailingZeros32(last.GetNextActions()))
		last = retried(t, c.plays(0, p).Play, &edgereelv1.PlayRequest{Wallet: p.wallet, Session: bonus, Step: last.GetStep() + 1, Action: action})
		played = append(played, last)
	}
	round, pages := c.readLinked(t, bearer)
	if expectSteps(t, round, played...); pages < 2 || round.GetEnding() == nil || round.GetEnding().GetPaidMinor() != last.GetRoundWinMinor() {
		t.Errorf("after %d pages, the round ends with {%v}", pages, round.GetEnding())
	}
}

func expectSteps(t *testing.T, round *edgereelv1.GetLinkedRoundResponse, played ...*edgereelv1.PlayResponse) {
	t.Helper()
	if len(round.GetSteps()) != len(played) {
		t.Fatalf("the link shows %d of %d steps", len(round.GetSteps()), len(played))
	}
	for i, step := range round.GetSteps() {
		want := played[i]
		sameMoney := step.GetWinMinor() == want.GetWinMinor() && step.GetJackpot().GetPrizeMinor() == want.GetJackpot().GetPrizeMinor()
		if !sameMoney || !bytes.Equal(step.GetPresentation(), want.GetPresentation()) || step.GetRoundOpen() != want.GetRoundOpen() {
			t.Errorf("the link shows {%v} for {%v}", step, want)
		}
	}
}

func (c launchCluster) roundLinks(node int, bearer string) edgereelv1connect.RoundLinkServiceClient {
	return edgereelv1connect.NewRoundLinkServiceClient(c.client(node, bearer))
}
