package gateway_test

import (
	"encoding/json"
	"testing"
	"time"

	"github.com/edgereel/edgereel/api/token"
	"github.com/edgereel/edgereel/node/config"
)

var strictLogins = config.Traffic{FailedAuthPerSecond: 1, BlockAfterRefusals: 2}

func TestLimits_RevokedTokenSparesItsReplacement(t *testing.T) {
	r, d, _ := newRevocable(t)
	d.gate.SetLimits(1, 2, strictLogins)
	list := func(token string) string { return overHTTP(d)(t, "PlayerService/ListGames", token, `{}`) }
	leaked := d.operator(t)
	r.revoked.Store(true)
	wantResponse(t, list(leaked), "token_revoked")
	for range 20 {
		list(leaked)
	}
	wantResponse(t, list(leaked), "expired_per_second")
	r.revoked.Store(false)
	replacement, err := d.issuer.Numbered("acme", []string{token.RoleOperator}, 2, time.Hour)
	if err != nil {
		t.Fatal(err)
	}
	wantResponse(t, list(replacement), "ok")
}

func TestLimits_RenewalBehindABlockedAddress(t *testing.T) {
	d := newDoor(t, nil)
	d.gate.SetLimits(100, 100, strictLogins)
	list := func(token string) string { return overHTTP(d)(t, "PlayerService/ListGames", token, `{}`) }
	first, err := d.issuer.Launched("acme", token.Launch{Wallet: euWallet, Game: "g", EndsAtMS: d.now.Add(time.Hour).UnixMilli()}, 0, time.Minute)
	if err != nil {
		t.Fatal(err)
	}
	wantResponse(t, list(first), "ok")
	for range 20 {
		list("undefined")
	}
	wantResponse(t, list(d.player(t)), "blocked")
	var renewed struct{ Access struct{ Token string } }
	if _, text := d.post(t, "LaunchService/Renew", first, `{}`); json.Unmarshal([]byte(text), &renewed) != nil || renewed.Access.Token == first {
		t.Fatal(text)
	}
	wantResponse(t, list(renewed.Access.Token), "ok")
}
