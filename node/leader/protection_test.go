package leader_test

import (
	"context"
	"math/rand/v2"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/leader"
	"github.com/edgereel/edgereel/testkit/oneshard"
	"github.com/edgereel/edgereel/wallet"
)

func TestSetLimits_CountsLossesFromBeforeTheUpgrade(t *testing.T) {
	b := newBench(t, oneshard.Operator, nil)
	b.Shard = oneshard.NewAt(t, 6)
	b.Wallet(t, 1, oneshard.Operator, 100_000)
	b.restart(func(cfg *leader.Config) { cfg.Rand = rand.NewChaCha8([32]byte{}) })
	lose := func(key string) (lossMinor int64) {
		opened, err := serve[*edgereelv1.OpenSessionResponse](b, &edgereelv1.OpenSessionRequest{Wallet: b.wallet.String(), Game: "harbor-lines", Key: key}, "")
		if err != nil {
			t.Fatal(err)
		}
		session := opened.GetSession().GetSession()
		for step := uint64(1); lossMinor <= 0; step++ {
			res, err := serve[*edgereelv1.PlayResponse](b, &edgereelv1.PlayRequest{
				Wallet: b.wallet.String(), Session: session, Step: step, Mode: "base", StakeMinor: 100,
			}, "")
			if err != nil {
				t.Fatal(err)
			}
			lossMinor += res.GetCostMinor() - res.GetWinMinor()
		}
		if _, err := serve[*edgereelv1.CloseSessionResponse](b, &edgereelv1.CloseSessionRequest{Wallet: b.wallet.String(), Session: session}, ""); err != nil {
			t.Fatal(err)
		}
		return lossMinor
	}
	lose("last month")
	b.Advance(t, 40*24*time.Hour)
	wantMinor := lose("before")
	b.mustApply(t, &wallet.Activate{Version: 7})
	wantMinor += lose("after")
	for _, key := range []string{"a", "b"} {
		res, err := serve[*edgereelv1.SetLimitsResponse](b, &edgereelv1.SetLimitsRequest{Wallet: b.wallet.String(), Key: key, Currency: "EUR", MonthlyLossMinor: new(int64(1))}, "")
		if err != nil || res.GetWallet().GetLimits()[0].GetUsed() != wantMinor {
			t.Fatalf("got {%v}, %v; want %d used", res.GetWallet(), err, wantMinor)
		}
	}
}

func TestSiblings_AnUnreachableShardStopsOnlyWhatNeedsIt(t *testing.T) {
	var b *bench
	down, calls := false, 0
	b = newBench(t, oneshard.Operator, func(cfg *leader.Config) {
		cfg.CallWallet = func(ctx context.Context, _ wallet.ID, call leader.Call, res proto.Message) error {
			if calls++; down {
				return api.Refuse("unreachable", "no leader")
			}
			answer, err := b.service.Serve(ctx, call)
			if err == nil {
				proto.Merge(res, answer)
			}
			return err
		}
	})
	id, other := b.wallet.String(), b.Wallet(t, 2, oneshard.Operator, 1)
	if _, err := serve[proto.Message](b, &edgereelv1.LinkWalletsRequest{Wallet: id, Siblings: []string{other.String()}}, ""); err != nil {
		t.Fatal(err)
	}
	down = true
	session, limit := b.open(t), &edgereelv1.SetLimitsRequest{Wallet: id, Key: "l", SessionTimeMs: new(int64(60_000))}
	_, err := serve[proto.Message](b, limit, "")
	refused(t, err, unknown, "shards_left")
	b.open(t) // a retry
	calls = 0
	if _, err := b.play(session, 1, ""); err != nil || calls != 0 {
		t.Errorf("a spin made %d calls, and returned %v", calls, err)
	}
	_, err = serve[proto.Message](b, &edgereelv1.OpenSessionRequest{Wallet: id, Game: "comet-spins", Key: "k"}, "")
	refused(t, err, retryable, "unavailable")
	down = false
	_, err = serve[proto.Message](b, limit, "")
	b.View(func(sh *wallet.Shard) {
		if v, _ := sh.View(other); err != nil || len(v.Limits) != 1 {
			t.Errorf("after the retry, the other wallet has %v: %v", v.Limits, err)
		}
	})
}
