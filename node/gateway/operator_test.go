package gateway_test

import (
	"fmt"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/gateway"
)

// TestIssuePlayerToken: a token is for the player whose wallet it opens. A node without the
// directory's key finds the shard that knows all the same, and a leader of the first
// release, which cannot say, stops nobody.
func TestIssuePlayerToken(t *testing.T) {
	for name, c := range map[string]struct {
		claimed string
		status  int
	}{
		"his own": {euWallet, 200}, "somebody else's": {usWallet, 403}, "nobody": {"", 403},
	} {
		for _, keyless := range []bool{false, true} {
			d := newDoor(t, func(cfg *gateway.Config) {
				if keyless {
					cfg.Directory = nil
				}
			})
			d.shards.answer = func(res proto.Message) error {
				switch res := res.(type) {
				case *edgereelv1.OperatorGetWalletResponse:
					res.Wallet = &edgereelv1.Wallet{Wallet: euWallet, Currency: "EUR"}
				case *edgereelv1.ClaimResponse:
					res.Wallet, res.Slot = c.claimed, 200
					if asked := d.shards.asked[len(d.shards.asked)-1]; asked != "Claim@2" {
						res.Wallet = "" // as a shard that keeps other players
					}
				}
				return nil
			}
			status, text := d.post(t, "OperatorService/IssuePlayerToken", d.operator(t), fmt.Sprintf(`{"player":"ann","wallet":%q,"ttlSeconds":60}`, euWallet))
			if status != c.status {
				t.Errorf("%s, without the key %v: told %d %s", name, keyless, status, text)
			}
		}
	}
}

// TestOpenWallet_TellsTheRegion: a wallet stays where it was opened first.
func TestOpenWallet_TellsTheRegion(t *testing.T) {
	d := newDoor(t, nil)
	d.shards.answer = func(res proto.Message) error {
		if res, ok := res.(*edgereelv1.ClaimResponse); ok {
			res.Wallet = euWallet
		}
		return nil
	}
	status, text := d.post(t, "OperatorService/OpenWallet", d.operator(t), `{"player":"ann","currency":"EUR","homeRegion":"us"}`)
	if status != 200 || !strings.Contains(text, `"homeRegion":"eu"`) {
		t.Errorf("told %d %s; the wallet is at home in eu", status, text)
	}
}
