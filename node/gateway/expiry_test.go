package gateway_test

import (
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

func TestExpiredToken_GraceEndsAfterADay(t *testing.T) {
	d := newDoor(t, nil)
	operator, player := d.operator(t), d.player(t)
	d.now = d.now.Add(25 * time.Hour)
	d.refuse(t, "OperatorService/Deposit", operator, signedBody, 401, "not_applied: token_expired")
	d.refuse(t, "PlayerService/Play", player, playBody, 401, "not_applied: token_expired")
	if len(d.shards.asked) > 0 {
		t.Errorf("the calls reached %v", d.shards.asked)
	}
}

// An edge reports such a call as not applied, so the voter must not apply it (PROTOCOL 10).
func TestExpiredToken_OnlyByTheEdgesClock(t *testing.T) {
	d := newDoor(t, nil)
	head := &edgereelv1.Forwarded{
		Procedure: "/edgereel.v1.OperatorService/Withdraw", Credentials: &edgereelv1.Credentials{Token: d.operator(t)}, UnlessDecided: "token_expired",
	}
	err := d.gate.ServeRelayed(t.Context(), head, &edgereelv1.WithdrawRequest{Wallet: euWallet}, func(any) error { return nil })
	if err != nil || d.shards.calls[0].UnlessDecided != "token_expired" {
		t.Errorf("got %v, and the shard got %v", err, d.shards.calls)
	}
}

func TestExpiredToken_LearnsNothingNew(t *testing.T) {
	// retry returns the response to a deposit that committed at an offset from the expiry.
	retry := func(offset time.Duration, refusal error) string {
		d := newDoor(t, nil)
		bearer, expires := d.operator(t), d.now.Add(time.Hour)
		d.now = expires.Add(23 * time.Hour)
		d.shards.answer = func(res proto.Message) error {
			proto.Merge(res, &edgereelv1.CashResponse{
				BalanceMinor: 111, BalanceNowMinor: proto.Int64(222), Position: &edgereelv1.Position{ShardTimeMs: expires.Add(offset).UnixMilli()},
			})
			return refusal
		}
		_, text := d.post(t, "OperatorService/Deposit", bearer, signedBody)
		return text
	}
	for _, offset := range []time.Duration{-time.Minute, 5 * time.Second} {
		if got := retry(offset, nil); !strings.Contains(got, `"111"`) || strings.Contains(got, `"222"`) {
			t.Errorf("committed at %v: got %s, want only the original balance", offset, got)
		}
	}
	never := retry(0, api.Refuse("token_expired", "not a retry"))
	for _, got := range []string{retry(time.Minute, nil), retry(0, api.Refuse("insufficient_funds", "222")), retry(0, api.Refuse("key_reused", "t"))} {
		if got != never || !strings.Contains(got, "not_applied: token_expired") {
			t.Errorf("got %s, want %s", got, never)
		}
	}
	for _, code := range []string{"unresolved", "key_expired"} {
		if got := retry(0, api.Refuse(code, "text")); !strings.Contains(got, "unknown: "+code) {
			t.Errorf("got %s, want an unknown effect", got)
		}
	}
}
