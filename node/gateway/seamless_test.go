package gateway_test

import (
	"context"
	"strings"
	"testing"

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
		{WalletSeq: 3, Kind: "play", Step: 1, CostMinor: 100, PaidMinor: 30, CasinoRound: "5f0c", CasinoBalanceMinor: 930, Reason: "private"},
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
	if !strings.Contains(text, `"-70"`) || !strings.Contains(text, `"930"`) {
		t.Errorf("the player sees %s", text)
	}
}
