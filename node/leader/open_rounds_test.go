package leader_test

import (
	"testing"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/leader"
	"github.com/edgereel/edgereel/testkit/oneshard"
	"github.com/edgereel/edgereel/wallet"
)

// TestListOpenRounds: a round whose player went away is found, and two persons end it.
func TestListOpenRounds(t *testing.T) {
	var b *bench
	b = newBench(t, oneshard.Operator, func(cfg *leader.Config) {
		cfg.Freeze = func() (f *wallet.Frozen) {
			b.View(func(s *wallet.Shard) { f = s.Freeze() })
			return f
		}
	})
	opened, err := serve[*edgereelv1.OpenSessionResponse](b, &edgereelv1.OpenSessionRequest{Wallet: b.wallet.String(), Game: "comet-spins", Key: "k"}, "")
	if err != nil {
		t.Fatal(err)
	}
	bought, err := serve[*edgereelv1.PlayResponse](b, &edgereelv1.PlayRequest{
		Wallet: b.wallet.String(), Session: opened.GetSession().GetSession(), Step: 1, Mode: "buy", StakeMinor: 10,
	}, "")
	if err != nil || !bought.GetRoundOpen() {
		t.Fatalf("the feature was bought as %v, %v", bought, err)
	}
	list := func() []*edgereelv1.OpenRound {
		t.Helper()
		res, err := serve[*edgereelv1.ListOpenRoundsResponse](b, &edgereelv1.ListOpenRoundsRequest{Limit: 10}, "")
		if err != nil || int(res.GetTotal()) != len(res.GetRounds()) || res.GetPositions()[0].GetShardSeq() == 0 {
			t.Fatalf("listed %v, %v", res, err)
		}
		return res.GetRounds()
	}
	if rounds := list(); len(rounds) != 1 || rounds[0].GetAbandoned() || rounds[0].GetRound().GetRound() != bought.GetRound() ||
		rounds[0].GetHeldMinor() != bought.GetCostMinor()+bought.GetRoundWinMinor() {
		t.Fatalf("a round that was just opened is listed as %v", rounds)
	}
	b.Advance(t, 30*24*time.Hour)
	if rounds := list(); !rounds[0].GetAbandoned() {
		t.Errorf("after 30 days it is %v", rounds[0])
	}
	for _, person := range []string{"ann", "ben"} {
		res, err := serve[*edgereelv1.ResolveRoundResponse](b, &edgereelv1.ResolveRoundRequest{
			Wallet: b.wallet.String(), Round: bought.GetRound(), Approver: person, Resolution: edgereelv1.Resolution_RESOLUTION_REFUND, Reason: "left",
		}, "")
		if err != nil || res.GetResolved() != (person == "ben") {
			t.Fatalf("%s's word came to %v, %v", person, res, err)
		}
		if person == "ann" {
			if rounds := list(); rounds[0].GetRound().GetFrozen() || rounds[0].GetApprover() != "ann" {
				t.Errorf("after ann's word it is %v", rounds[0])
			}
		}
	}
	if rounds := list(); len(rounds) != 0 {
		t.Errorf("a round that has ended is listed: %v", rounds)
	}
}
