package api_test

import (
	"bytes"
	"slices"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// Whatever a strict codec accepts, it understood: written again and read
// again it is the same message, and nothing in it is unknown.
func FuzzStrictCodecs(f *testing.F) {
	binary, err := proto.Marshal(&edgereelv1.OpenWalletResponse{Wallet: &edgereelv1.Wallet{Sessions: []*edgereelv1.Session{{Game: "g"}}}})
	if err != nil {
		f.Fatal(err)
	}
	f.Add(binary)
	f.Add([]byte(`{"wallet":{"balanceMinor":"9007199254740993","sessions":[{"openRound":{"frozen":true}}]}}`))
	f.Add([]byte(`{"wallet":{"nope":1}}`))
	f.Add([]byte{0x0a, 0x03, 0xf8, 0xff, 0x01})
	f.Fuzz(func(t *testing.T, data []byte) {
		for _, codec := range api.StrictCodecs() {
			var first, second edgereelv1.OpenWalletResponse
			if err := codec.UnmarshalRead(t.Context(), bytes.NewReader(data), &first); err != nil {
				continue
			}
			var written bytes.Buffer
			if err := codec.MarshalWrite(t.Context(), &written, &first); err != nil {
				t.Fatalf("%s: write again: %v", codec.Name(), err)
			}
			if err := codec.UnmarshalRead(t.Context(), &written, &second); err != nil {
				t.Fatalf("%s: read again: %v", codec.Name(), err)
			}
			if !proto.Equal(&first, &second) {
				t.Fatalf("%s: %v became %v", codec.Name(), &first, &second)
			}
			if sessions := first.GetWallet().GetSessions(); len(sessions) > 0 && len(sessions[0].ProtoReflect().GetUnknown()) > 0 {
				t.Fatalf("%s: an unknown field was accepted", codec.Name())
			}
		}
	})
}

func TestStrictJSON_AnEmptyDisplayNameRemovesIt(t *testing.T) {
	for body, want := range map[string]bool{
		`{"jackpots":{"pools":[{"tiers":[{"name":"mini"}]}]}}`:                                    false,
		`{"jackpots":{"pools":[{"tiers":[{"name":"mini", "display_name" : ""}]}]}}`:               true,
		`{"jackpots":{"pools":[{"tiers":[{"displayName":""}]}]}}`:                                 true,
		`{"reason":"{\"displayName\":1}","jackpots":{"pools":[{"name":"displayName","id":"a"}]}}`: false,
	} {
		var req edgereelv1.SetBrandRequest
		err := api.StrictCodecs()[1].UnmarshalRead(t.Context(), bytes.NewReader([]byte(body)), &req)
		if err != nil || req.GetJackpots().GetRemoveDisplayNames() != want {
			t.Errorf("%s became {%v}: %v", body, &req, err)
		}
	}
}

func TestStrictJSON_AnOffValueNamesItsKey(t *testing.T) {
	const body = `{"allowRemoval":["gold/mini"],"profile":{"minCycleMs":"0","game_switch_ms":null,"presentation":{"noTurbo":false}},
		"catalogue":{"games":[{"game":"a","modes":[],"version":""}]},"jackpots":{"pools":[{"id":"gold","paused":false}]}}`
	var req edgereelv1.SetBrandRequest
	err := api.StrictCodecs()[1].UnmarshalRead(t.Context(), bytes.NewReader([]byte(body)), &req)
	if want := []string{"gold/mini", "min_cycle_ms", "presentation/no_turbo", "games/a/modes", "jackpots/gold/paused"}; err != nil || !slices.Equal(req.GetAllowRemoval(), want) {
		t.Errorf("the request names %q: %v", req.GetAllowRemoval(), err)
	}
}
