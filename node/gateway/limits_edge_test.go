package gateway_test

import (
	"context"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/leader"
)

// lastCall is a shard that remembers its last call.
type lastCall struct{ leader.Call }

func (l *lastCall) Serve(_ context.Context, call leader.Call) (proto.Message, error) {
	l.Call = call
	return &edgereelv1.PlayResponse{}, nil
}

// Refusing with token_expired takes a Raft entry, which a call over its rate must not cause.
func TestLimits_EdgeLimitsExpiredTokens(t *testing.T) {
	d, shard := newDoor(t, nil), &lastCall{}
	credentials := &edgereelv1.Credentials{Token: d.player(t)}
	d.now = d.now.Add(time.Hour)
	for byEdge, want := range map[string]string{"": "token_expired", "rate_limited": "rate_limited"} {
		head := &edgereelv1.Forwarded{Credentials: credentials, UnlessDecided: byEdge}
		if _, err := d.gate.ServeForwarded(t.Context(), head, &edgereelv1.PlayRequest{Wallet: euWallet}, shard); err != nil || shard.UnlessDecided != want {
			t.Errorf("the shard got %q, want %q: %v", shard.UnlessDecided, want, err)
		}
	}
}
