package gateway_test

import (
	"strings"
	"testing"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/token"
	"github.com/edgereel/edgereel/node/brands"
	"github.com/edgereel/edgereel/node/gateway"
	"github.com/edgereel/edgereel/node/leader"
	"github.com/edgereel/edgereel/testkit/oneshard"
)

// The gateway's replica of the directory gets the player's first wallet, and nothing after that.
func TestLaunch_StaleDirectoryNeverLaunchesAnErasedWallet(t *testing.T) {
	e, replica := newErasing(t), oneshard.New(t)
	e.door = newDoor(t, func(cfg *gateway.Config) {
		cfg.Router, cfg.Burst, cfg.Brands, cfg.Directory = e, 1e6, &brands.Store{Registry: emptyRegistry{}}, e.ledgers[0].Directory
		cfg.Replica = func(uint32) gateway.Replica { return replica }
	})
	launch := func(want string, wantLeader bool) {
		t.Helper()
		var askedLeader bool
		e.before = func(procedure string) error {
			if procedure == leader.ProcedureOf(&edgereelv1.ClaimRequest{}) {
				askedLeader = true
			}
			return nil
		}
		_, got := e.post(t, "LaunchService/Launch", e.operator(t), `{"player":"ann","currency":"EUR","game":"harbor-lines","mode":"real"}`)
		e.before = nil
		if _, code, found := strings.Cut(got, "#code="); found {
			code, _, _ = strings.Cut(code, `"`)
			claims, _ := token.Peek(code)
			got = claims.Launch.Wallet
		}
		if !strings.Contains(got, want) || askedLeader != wantLeader {
			t.Errorf("got %s, want %s; the directory's leader was asked: %t", got, want, askedLeader)
		}
	}
	first := e.register("ann", 1)[0]
	launch(first.Wallet.String(), true)
	if _, err := replica.Apply(first); err != nil {
		t.Fatal(err)
	}
	launch(first.Wallet.String(), false)
	e.erase("ann")
	launch("unknown_wallet", true)
	launch(e.register("ann", 2)[0].Wallet.String(), true)
}
