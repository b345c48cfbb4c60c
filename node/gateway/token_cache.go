package gateway

import (
	"crypto/sha256"
	"errors"
	"sync"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/token"
	"github.com/edgereel/edgereel/internal/recent"
)

// tokenCache remembers the claims of authentic tokens, so that a voter checks a token's
// signature once instead of for every forwarded spin. It takes at most about 50 MB.
type tokenCache struct {
	mu     sync.Mutex
	claims recent.Map[[sha256.Size]byte, *token.Claims]
}

func (c *tokenCache) get(digest [sha256.Size]byte) *token.Claims {
	c.mu.Lock()
	defer c.mu.Unlock()
	claims, _ := c.claims.Use(digest)
	return claims
}

func (c *tokenCache) put(digest [sha256.Size]byte, claims *token.Claims) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.claims.Put(digest, claims)
}

// callerBehindEdge verifies the token that an edge has passed on. Only the signature
// check is cached: expiry and revocation are checked for every call.
func (g *Gateway) callerBehindEdge(credentials *edgereelv1.Credentials) *caller {
	c := &caller{credentials: credentials, behindEdge: true}
	digest := sha256.Sum256([]byte(credentials.GetToken()))
	if claims := g.tokens.get(digest); claims != nil {
		if c.claims = *claims; !g.cfg.Now().Before(claims.Expires) {
			c.err = token.ErrExpired
		}
		return c
	}
	claims, err := g.cfg.Keys.Verify(credentials.GetToken())
	if err == nil || errors.Is(err, token.ErrExpired) {
		g.tokens.put(digest, &claims)
	}
	c.claims, c.err = claims, err
	return c
}
