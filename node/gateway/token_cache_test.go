package gateway

import (
	"strconv"
	"testing"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/token"
	"github.com/edgereel/edgereel/internal/recent"
)

// acceptingKeys accepts every token, and counts how often it verifies each.
type acceptingKeys struct {
	Keys

	verified map[string]int
}

func (k acceptingKeys) Verify(text string) (token.Claims, error) {
	k.verified[text]++
	return token.Claims{Player: text, Expires: time.Now().Add(time.Hour)}, nil
}

func TestTokenCache_IsBoundedAndKeepsTokensInUse(t *testing.T) {
	keys := acceptingKeys{verified: map[string]int{}}
	g := &Gateway{cfg: Config{Keys: keys, Now: time.Now}}
	for i := range 2*recent.GenerationSize + 1000 {
		text := strconv.Itoa(i)
		if i%1000 == 0 {
			text = "in use"
		}
		if c := g.callerBehindEdge(&edgereelv1.Credentials{Token: text}); c.err != nil || c.claims.Player != text {
			t.Fatalf("token %q is of %q: %v", text, c.claims.Player, c.err)
		}
	}
	if n := keys.verified["in use"]; n != 1 {
		t.Errorf("a token in use was verified %d times", n)
	}
	if n := g.tokens.claims.Len(); n > 2*recent.GenerationSize {
		t.Errorf("%d tokens are cached", n)
	}
}
