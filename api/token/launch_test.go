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

// v0.2.0 ignores claims that it does not know, so it must find no player in the token.
func TestLaunched_GrantsNothingOnOlderNodes(t *testing.T) {
	issuer := token.Issuer{Key: ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize)), KeyID: "k", Audience: "prod"}
	text, err := issuer.Launched("acme", token.Launch{Wallet: "w", Game: "g"}, 0, time.Minute)
	if err != nil {
		t.Fatal(err)
	}
	var old struct {
		Player, Wallet string
		Roles          []string
	}
	err = json.NewDecoder(base64.NewDecoder(base64.RawURLEncoding, strings.NewReader(strings.Split(text, ".")[1]))).Decode(&old)
	if err != nil || old.Player != "" || old.Wallet != "" || !slices.Equal(old.Roles, []string{"launched"}) {
		t.Errorf("an older node reads %+v, %v", old, err)
	}
}
