package gateway_test

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/leader"
)

// fixedStatement is a shard that responds to every call with the same statement.
type fixedStatement struct {
	page *edgereelv1.GetStatementResponse
}

func (s fixedStatement) Serve(context.Context, leader.Call) (proto.Message, error) {
	return s.page, nil
}

// An edge builds the changes from the statement lines that a voter lets it see.
func TestWatchWallet_SeamlessBehindAnEdge(t *testing.T) {
	d := newDoor(t, nil)
	shard := fixedStatement{&edgereelv1.GetStatementResponse{Seamless: true, Lines: []*edgereelv1.StatementLine{
		{
			WalletSeq: 3, Kind: "play", Step: 1, CostMinor: 100, PaidMinor: 30,
			CasinoRound: "5f0c", CasinoBalanceMinor: 930, Reason: "private", Delivery: "refused",
		},
	}}}
	head := &edgereelv1.Forwarded{Credentials: &edgereelv1.Credentials{Token: d.player(t)}}
	visible, err := d.gate.ServeForwarded(t.Context(), head, &edgereelv1.GetStatementRequest{Wallet: euWallet}, shard)
	if page, ok := visible.(*edgereelv1.GetStatementResponse); err != nil || !ok || page.GetLines()[0].GetReason() != "" {
		t.Fatalf("the edge gets %v, %v", visible, err)
	}
	d.shards.answer = func(res proto.Message) error {
		proto.Merge(res, visible)
		return nil
	}
	_, text := d.post(t, "LobbyService/WatchWallet", d.player(t), `{"wallet":"`+euWallet+`","afterSeq":"2"}`)
	if !strings.Contains(text, `"-70"`) || !strings.Contains(text, `"930"`) || !strings.Contains(text, `"refused"`) {
		t.Errorf("the player sees %s", text)
	}
}

func TestWatchWallet_WaitsOnePollForAWin(t *testing.T) {
	for name, c := range map[string]struct {
		paidMinor int64
		// deliveries has the line's state at each poll.
		deliveries []string
		want       string
	}{
		"paid at once":   {30, []string{"acknowledged"}, "acknowledged"},
		"paid meanwhile": {30, []string{"pending", "acknowledged"}, "acknowledged"},
		"still unpaid":   {30, []string{"pending", "pending"}, "pending"},
		"refused":        {30, []string{"refused"}, "refused"},
		"nothing to pay": {0, []string{"pending"}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				d := newDoor(t, nil)
				polls := 0
				d.shards.answer = func(res proto.Message) error {
					line := &edgereelv1.StatementLine{WalletSeq: 3, Step: 1, PaidMinor: c.paidMinor, CasinoRound: "5f0c"}
					line.Delivery = c.deliveries[min(polls, len(c.deliveries)-1)]
					polls++
					lines := []*edgereelv1.StatementLine{line}
					proto.Merge(res, &edgereelv1.GetStatementResponse{Seamless: true, Lines: lines})
					return nil
				}
				_, text := d.post(t, "LobbyService/WatchWallet", d.player(t), `{"wallet":"`+euWallet+`","afterSeq":"2"}`)
				got := &edgereelv1.WatchWalletResponse{}
				if err := protojson.Unmarshal([]byte(text), got); err != nil || len(got.GetChanges()) != 1 {
					t.Fatalf("the player sees %s (%v)", text, err)
				}
				if got.GetChanges()[0].GetDelivery() != c.want || polls != len(c.deliveries) {
					t.Errorf("after %d polls, the player sees %s", polls, text)
				}
			})
		})
	}
}
