package gateway_test

import (
	"fmt"
	"log/slog"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/edgereel/edgereel/node/brands"
	"github.com/edgereel/edgereel/node/gateway"
	"github.com/edgereel/edgereel/node/leader"
	"github.com/edgereel/edgereel/node/shards/placement"
	"github.com/edgereel/edgereel/testkit/oneshard"
	"github.com/edgereel/edgereel/wallet"
)

// The brand's directory is on a founding shard and an added one. The founding shard numbers the
// player's blocks with or without the area, so it cannot tell that the gateway omits the other.
func TestBlockPlayer_NeedsTheBrandsArea(t *testing.T) {
	p := &placement.Placement{Areas: placement.Areas{"eu": "eu", "us": "us"}, Shards: []placement.Shard{{ID: 3, Home: "eu", Slots: []int{100}}}}
	profile := &wallet.Operator{Operator: "acme", Settings: &wallet.OperatorSettings{Revision: 1, Area: &wallet.OperatorArea{Name: "eu", Shards: []uint32{1, 3}}}}
	shards, ledgers := []*oneshard.Shard{oneshard.New(t), oneshard.New(t), oneshard.New(t)}, &ledgerRouter{services: map[uint32]*leader.Service{}}
	apply := func(shard int, op wallet.Op) {
		t.Helper()
		if _, err := shards[shard-1].Apply(op); err != nil {
			t.Fatal(err)
		}
	}
	directory := shards[0].Directory
	for i, s := range shards {
		apply(i+1, profile)
		ledgers.services[uint32(i+1)] = leader.New(leader.Config{
			Shard: uint32(i + 1), Group: s, Journal: s, Directory: directory, Now: time.Now, Logger: slog.New(slog.DiscardHandler),
		})
	}
	var known *wallet.Operator
	d := newDoor(t, func(cfg *gateway.Config) {
		ledgers.slots, cfg.Router, cfg.Burst = cfg.Router.Slots().Placed(p), ledgers, 100
		cfg.Brands = &brands.Store{
			Registry: emptyRegistry{}, InReplicas: func(string) *wallet.Operator { return known }, Placement: func() *placement.Placement { return p },
		}
	})
	player, id := "ann", wallet.ID{1, 1}
	for i := 0; directory.Lookup("acme", player, "")[0] >= 128 || directory.Lookup("acme", player, "EUR")[0] < 128; i++ {
		player = fmt.Sprint("ann-", i)
	}
	apply(3, &wallet.Claim{Operator: "acme", Currency: "EUR", Wallet: id, Lookup: directory.Lookup("acme", player, "EUR")})
	apply(1, &wallet.OpenWallet{Operator: "acme", Currency: "EUR", Wallet: id})

	calls := [][2]string{
		{"OperatorService/BlockPlayer", `{"player":"` + player + `","person":"ben","reason":"r","key":"k","self_exclusion":true}`},
		{"ProtectionService/ListBlocks", `{"player":"` + player + `"}`},
		{"ProtectionService/MatchPlayers", `{"players":["` + player + `"],"list_id":"l"}`},
	}
	for _, call := range calls {
		if status, text := d.post(t, call[0], d.operator(t), call[1]); !strings.Contains(text, "not_applied_retryable: not_here") {
			t.Errorf("%s through a node that does not know the brand returned %d %s", call[0], status, text)
		}
	}
	known = profile
	for _, call := range calls[:2] {
		if status, text := d.post(t, call[0], d.operator(t), call[1]); status != http.StatusOK || !strings.Contains(text, id.String()) {
			t.Errorf("%s returned %d %s, want wallet %s", call[0], status, text, id)
		}
	}
}
