package leader_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/leader"
	"github.com/edgereel/edgereel/testkit/oneshard"
	"github.com/edgereel/edgereel/wallet"
)

func (b *bench) click(session string, step uint64, requestID string) (*edgereelv1.PlayResponse, error) {
	return serve[*edgereelv1.PlayResponse](b, &edgereelv1.PlayRequest{
		Wallet: b.wallet.String(), Session: session, Step: step, Mode: "base", StakeMinor: 100, RequestId: requestID,
	}, "")
}

// Steps 1 and 2 predate version 6, and step 3 has no id. Only the last four are in memory.
func TestPlay_RequestID(t *testing.T) {
	b := newBench(t, oneshard.Operator, nil)
	b.Shard = oneshard.NewAt(t, 5)
	b.Wallet(t, 1, oneshard.Operator, 100_000)
	b.restart(nil)
	session := b.open(t)
	played := map[uint64]*edgereelv1.PlayResponse{}
	for step := uint64(1); step <= 12; step++ {
		id := fmt.Sprint("click-", step)
		if step == 3 {
			id = ""
			b.mustApply(t, &wallet.Activate{Version: 6})
		}
		var err error
		if played[step], err = b.click(session, step, id); err != nil {
			t.Fatal(err)
		}
	}
	for step, first := range played {
		for _, id := range []string{fmt.Sprint("click-", step), ""} {
			if again, err := b.click(session, step, id); err != nil || !proto.Equal(again, first) {
				t.Errorf("the retry of step %d with id %q returned %v, %v", step, id, again, err)
			}
		}
		if step > 3 {
			_, err := b.click(session, step, "another device")
			refused(t, err, noEffect, "key_reused")
		}
	}
	_, err := b.click(session, 13, strings.Repeat("x", 65))
	refused(t, err, noEffect, "invalid")
}

func TestPlay_RequestIDDoesNotAffectTheDraws(t *testing.T) {
	draws := map[string]bool{}
	for _, id := range []string{"", "lucky"} {
		b := newBench(t, oneshard.Operator, func(cfg *leader.Config) { cfg.Rand = strings.NewReader(strings.Repeat("seed", 8)) })
		played, err := b.click(b.open(t), 1, id)
		if err != nil {
			t.Fatal(err)
		}
		draws[played.GetDrawsDigest()] = true
	}
	if len(draws) != 1 {
		t.Errorf("one seed gave the draws %v", draws)
	}
}

func TestCycle_OneWaitIsEnough(t *testing.T) {
	b := newBench(t, oneshard.Careful, nil)
	session := b.open(t)
	for i, elapsedMS := range []struct{ node, shard int64 }{{0, 0}, {100, 300}, {300, 100}} {
		b.now = b.now.Add(time.Duration(elapsedMS.node) * time.Millisecond)
		b.Advance(t, time.Duration(elapsedMS.shard)*time.Millisecond)
		_, err := b.play(session, uint64(i+1), "")
		waitMS := api.DetailOf(err).GetRetryAfterMs()
		if want := oneshard.MinCycleMS - min(elapsedMS.node, elapsedMS.shard); waitMS != want {
			t.Errorf("round %d must wait for %d ms (%v), want %d", i+1, waitMS, err, want)
		}
		b.now = b.now.Add(time.Duration(waitMS) * time.Millisecond)
		b.Advance(t, time.Duration(waitMS)*time.Millisecond)
		if _, err := b.play(session, uint64(i+1), ""); err != nil {
			t.Fatal(err)
		}
	}
}
