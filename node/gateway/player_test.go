package gateway_test

import (
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/gateway"
	"github.com/edgereel/edgereel/wallet"
)

func TestStep_WithholdsForAnEarlierLeader(t *testing.T) {
	hiding, plain := wallet.Hash{1}, wallet.Hash{2}
	for name, c := range map[string]struct {
		leader         string
		module         wallet.Hash
		open, withheld bool
	}{
		"an open round":            {"old", hiding, true, true},
		"a closed round":           {"old", hiding, false, false},
		"a game without secrets":   {"old", plain, true, false},
		"a leader of this release": {"new", hiding, true, false},
	} {
		d := newDoor(t, func(cfg *gateway.Config) {
			cfg.Burst = 100
			cfg.ExposesDraws = func(node string, module wallet.Hash) bool { return node == "old" && module == hiding }
		})
		d.shards.answer = func(res proto.Message) error {
			proto.Merge(res, &edgereelv1.PlayResponse{
				RoundOpen: c.open, ModuleDigest: c.module.String(), DrawsDigest: "the-draws", Position: &edgereelv1.Position{Node: c.leader, ReceiptSalt: "the-salt"},
			})
			return nil
		}
		for _, procedure := range []string{"PlayerService/Play", "PlayerService/LookUpStep"} {
			status, body := d.post(t, procedure, d.player(t), `{"wallet":"`+euWallet+`"}`)
			if status != 200 || strings.Contains(body, "the-draws") == c.withheld || strings.Contains(body, "the-salt") == c.withheld {
				t.Errorf("%s: %s returned %d %s", name, procedure, status, body)
			}
		}
	}
}
