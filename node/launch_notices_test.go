package node_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/edgereel/v1/edgereelv1connect"
	"github.com/edgereel/edgereel/api/token"
	"github.com/edgereel/edgereel/testkit/poll"
)

const privateReason = "a private reason"

// refusedWithTerm checks that a call is refused with a code and a block's term, and with nothing else about the block.
func refusedWithTerm[Req, Res any](t *testing.T, code string, term *edgereelv1.BlockTerm, call func(context.Context, Req) (Res, error), req Req) {
	t.Helper()
	_, err := call(t.Context(), req)
	if detail := api.DetailOf(err); detail.GetCode() != code || !proto.Equal(detail.GetBlock(), term) || strings.Contains(err.Error(), privateReason) {
		t.Errorf("%T returned %v with {%v}, want %s with the term {%v}", req, err, detail, code, term)
	}
}

func (c launchCluster) testBlockTerm(t *testing.T) {
	office := edgereelv1connect.NewOperatorServiceClient(c.client(0, c.operator))
	soonMS, laterMS := time.Now().Add(time.Hour).UnixMilli(), time.Now().Add(48*time.Hour).UnixMilli()
	type blocks = []*edgereelv1.BlockPlayerRequest
	for name, test := range map[string]struct {
		blocks blocks
		want   *edgereelv1.BlockTerm
	}{
		"signed out":          {},
		"two breaks":          {blocks{{UntilMs: laterMS}, {UntilMs: soonMS}}, &edgereelv1.BlockTerm{UntilMs: laterMS}},
		"a break and a block": {blocks{{UntilMs: soonMS}, {}}, &edgereelv1.BlockTerm{}},
		"frozen":              {blocks{{FreezeMoney: true}}, &edgereelv1.BlockTerm{}},
		"excluded for good":   {blocks{{SelfExclusion: true}, {SelfExclusion: true, UntilMs: soonMS}}, &edgereelv1.BlockTerm{SelfExclusion: true}},
		"excluded and frozen": {blocks{{SelfExclusion: true, UntilMs: soonMS}, {FreezeMoney: true}}, &edgereelv1.BlockTerm{SelfExclusion: true, UntilMs: soonMS}},
	} {
		p, demoLaunch := c.enterIn(t, name, "EUR", "us-east"), &edgereelv1.LaunchRequest{Player: name, Currency: "EUR", Game: launchGame, Mode: "demo"}
		spin := &edgereelv1.PlayRequest{Wallet: p.wallet, Session: c.openSession(t, p, launchGame, "k"), Step: 1, Mode: "base", StakeMinor: 100}
		var demo player
		poll.Until(t, "a demo that knows its player's wallet", time.Minute, func() bool { // it reads any replica of the directory
			demo = c.enter(t, c.operator, demoLaunch)
			claims, err := token.Peek(demo.token)
			return err == nil && claims.Launch.OwnerWallet == p.wallet
		})
		_, unused := c.launch(t, c.operator, realLaunch(name, launchGame))
		for i, block := range test.blocks {
			block.Player, block.Key, block.Person, block.Reason = name, strings.Repeat("k", i+1), "ann", privateReason
			returns(t, "", office.BlockPlayer, block)
		}
		if test.want == nil {
			returns(t, "", edgereelv1connect.NewProtectionServiceClient(c.client(0, c.operator)).SignOut, &edgereelv1.SignOutRequest{Player: name, Key: "k"})
		}
		refusedWithTerm(t, "token_revoked", test.want, c.plays(launchEdge, p).Play, spin)
		refusedWithTerm(t, "token_revoked", test.want, c.plays(0, p).GetWallet, &edgereelv1.GetWalletRequest{Wallet: p.wallet})
		refusedWithTerm(t, "token_revoked", test.want, c.launches(launchEdge, unused).Redeem, newRedeem())
		for _, launched := range []player{p, demo} {
			refusedWithTerm(t, "token_revoked", test.want, c.launches(0, launched.token).Renew, &edgereelv1.RenewRequest{})
		}
		if test.want != nil {
			refusedWithTerm(t, "player_blocked", test.want, c.launches(launchEdge, c.operator).Launch, realLaunch(name, launchGame))
			refusedWithTerm(t, "player_blocked", test.want, c.launches(launchEdge, c.operator).Launch, demoLaunch)
			refusedWithTerm(t, "player_blocked", test.want, office.OpenWallet, &edgereelv1.OpenWalletRequest{Player: name, Currency: "USD", HomeRegion: "eu-west"})
		}
	}
}

func (c launchCluster) testEndedFreeRounds(t *testing.T) {
	const other = "quarry-falls"
	unbound := c.newPlayer(t, "freya", "eu-west", 0)
	promotions := edgereelv1connect.NewPromotionServiceClient(c.client(0, c.operator))
	for id, games := range map[string][]string{"both": {launchGame, other}, "other": {other}, "unplayed": {launchGame}} {
		returns(t, "", promotions.GrantFreeRounds, &edgereelv1.GrantFreeRoundsRequest{
			Wallet: unbound.wallet, GrantId: id, Games: games, Rounds: 1, StakeMinor: 100, Currency: "EUR", ExpiresAtMs: time.Now().Add(time.Hour).UnixMilli(),
		})
	}
	returns(t, "", promotions.CancelFreeRounds, &edgereelv1.CancelFreeRoundsRequest{Wallet: unbound.wallet, GrantId: "unplayed", Reason: "test"})
	spin := &edgereelv1.PlayRequest{Wallet: unbound.wallet, Session: c.openSession(t, unbound, other, "k"), Step: 1, Mode: "base", StakeMinor: 100, GrantId: "both"}
	wonMinor := returns(t, "", c.plays(0, unbound).Play, spin).GetWinMinor()
	spin.Step, spin.GrantId = 2, "other"
	returns(t, "", c.plays(0, unbound).Play, spin)

	bound := c.enter(t, c.operator, realLaunch("freya", launchGame))
	w := returns(t, "", c.plays(launchEdge, bound).GetWallet, &edgereelv1.GetWalletRequest{Wallet: bound.wallet}).GetWallet()
	if ended := w.GetEndedFreeRounds(); len(ended) != 1 || ended[0].GetGrantId() != "both" || ended[0].GetWonMinor() != wonMinor || strings.Contains(w.String(), other) {
		t.Errorf("after a free round that won %d, the wallet is {%v}", wonMinor, w)
	}
}
