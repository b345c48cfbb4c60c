package node_test

import (
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/edgereel/v1/edgereelv1connect"
)

func (c *cluster) testProtection(t *testing.T) {
	ctx, p := t.Context(), c.newPlayer(t, "pia", "us-east", 10_000)
	spin := &edgereelv1.PlayRequest{Wallet: p.wallet, Session: c.openSession(t, p, "harbor-lines", "pia"), Step: 1, Mode: "base", StakeMinor: 100}
	first, err := c.plays(1, p).Play(ctx, spin)
	must(t, err)
	for _, key := range []string{"tighten", "loosen"} {
		value := map[string]int64{"tighten": 50, "loosen": 5_000_000}[key]
		_, err := edgereelv1connect.NewProtectionServiceClient(c.client(0, c.operator)).SetLimits(ctx,
			&edgereelv1.SetLimitsRequest{Wallet: p.wallet, Key: key, Currency: "EUR", WeeklyLossMinor: &value})
		must(t, err)
	}
	retry, err := c.plays(2, p).Play(ctx, spin)
	if got := retry.GetRealityCheck(); got == nil || !proto.Equal(got, first.GetRealityCheck()) || got.GetNetMinor() != first.GetWinMinor()-100 {
		t.Errorf("the step returned {%v}, and its retry {%v}, %v", first, retry, err)
	}
	// The first round counts, so the stake must also exceed its win.
	spin.Step, spin.StakeMinor = 2, 200+first.GetWinMinor()/100*100
	_, err = c.plays(0, p).Play(ctx, spin)
	if d := api.DetailOf(err); d.GetCode() != "loss_limit" || d.GetLimit() != "weekly_loss" || d.GetResumeAtMs() < first.GetPosition().GetShardTimeMs()+86_400_000 {
		t.Errorf("a round above the limit: %v, {%v}", err, d)
	}

	ops := edgereelv1connect.NewOperatorServiceClient(c.client(2, c.operator))
	for _, key := range []string{"freeze", "exclude"} {
		res, err := ops.BlockPlayer(ctx, &edgereelv1.BlockPlayerRequest{
			Player: "pia", Key: key, Person: "ann", Reason: key, FreezeMoney: key == "freeze", SelfExclusion: key == "exclude",
		})
		if err != nil || !res.GetWallets()[0].GetBlock().GetWithdrawals() {
			t.Fatalf("%s: {%v}, %v", key, res, err)
		}
	}
	res, err := ops.UnblockPlayer(ctx, &edgereelv1.UnblockPlayerRequest{Player: "pia", Key: "over", BlockId: "freeze", Person: "ann", Reason: "r"})
	must(t, err)
	if b := res.GetWallets()[0].GetBlock(); b.GetWithdrawals() || !b.GetDeposits() || b.GetReason() != "exclude" {
		t.Errorf("after the unblock: {%v}", res)
	}
}
