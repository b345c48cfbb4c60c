package token_test

import (
	"crypto/ed25519"
	"encoding/base64"
	"encoding/json"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/edgereel/edgereel/api/token"
)

// Earlier releases ignore claims that they do not know, and take a launch for a player's token.
func TestRoundLinkBy_GrantsNothingOnOlderNodes(t *testing.T) {
	issuer := token.Issuer{Key: ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize)), KeyID: "k", Audience: "prod"}
	by := token.Claims{Operator: "acme", Subject: "carla", Roles: token.BrandRoles()}
	text, err := issuer.RoundLinkBy(by, token.RoundLink{Round: "w-1"}, time.Minute)
	if err != nil {
		t.Fatal(err)
	}
	var old struct {
		Player, Wallet, Launch, Personal, Limited any
		Roles                                     []string
	}
	err = json.NewDecoder(base64.NewDecoder(base64.RawURLEncoding, strings.NewReader(strings.Split(text, ".")[1]))).Decode(&old)
	grants := slices.DeleteFunc([]any{old.Player, old.Wallet, old.Launch, old.Personal, old.Limited}, func(claim any) bool { return claim == nil })
	if err != nil || len(grants) > 0 || !slices.Equal(old.Roles, []string{"round-link"}) {
		t.Errorf("an older node reads %+v, %v", old, err)
	}
}
