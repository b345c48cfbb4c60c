// Package signing signs and verifies operators' requests. A signature is a short-lived JWT,
// signed with EdDSA, that describes one request. docs/reference/access.md specifies it.
package signing

import (
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/jwt"
)

const (
	// Header is the HTTP header that carries the signature.
	Header = "Edgereel-Signature"
	// MaxValidity is the longest time from iat to exp.
	MaxValidity = time.Minute
	// clockSlack is how far the signer's clock may be ahead.
	clockSlack        = 30 * time.Second
	maxSignatureBytes = 2 << 10
)

// ErrNotYetValid means that an authentic signature was issued in the future.
var ErrNotYetValid = errors.New("the signature is not valid yet")

// algorithms holds two names of one algorithm. RFC 9864 prefers the second.
var algorithms = []jose.SignatureAlgorithm{jose.EdDSA, "Ed25519"}

// verifier checks an Ed25519 signature under either name. The library knows only the first.
type verifier ed25519.PublicKey

func (v verifier) VerifyPayload(payload, signature []byte, _ jose.SignatureAlgorithm) error {
	if len(v) != ed25519.PublicKeySize || !ed25519.Verify(ed25519.PublicKey(v), payload, signature) {
		return jose.ErrCryptoFailure
	}
	return nil
}

// Request is what a signature covers. The method is always POST.
type Request struct {
	Cluster, Operator string
	// Token is covered so that nobody can replay one approver's request with another
	// approver's token.
	Token string
	Path  string
	// Body is the request message, without compression or gRPC framing.
	Body []byte
}

type claims struct {
	jwt.Claims

	Method      string `json:"method"`
	Path        string `json:"path"`
	BodySHA256  string `json:"body_sha256"`
	TokenSHA256 string `json:"token_sha256"`
}

func digest(data []byte) string {
	sum := sha256.Sum256(data)
	return hex.EncodeToString(sum[:])
}

// ClusterOf returns the cluster that a bearer token names, or "". It verifies nothing.
func ClusterOf(token string) string {
	var c jwt.Claims
	parsed, err := jwt.ParseSigned(token, algorithms)
	if err != nil || parsed.UnsafeClaimsWithoutVerification(&c) != nil || len(c.Audience) == 0 {
		return ""
	}
	return c.Audience[0]
}

// Sign returns a signature of r that is valid for MaxValidity from now.
func Sign(key ed25519.PrivateKey, r Request, now time.Time) (string, error) {
	if len(key) != ed25519.PrivateKeySize {
		return "", fmt.Errorf("the signing key has %d bytes instead of %d", len(key), ed25519.PrivateKeySize)
	}
	jwk := jose.JSONWebKey{Key: key, KeyID: KeyID(ed25519.PublicKey(key[ed25519.SeedSize:]))}
	signer, err := jose.NewSigner(jose.SigningKey{Algorithm: jose.EdDSA, Key: jwk}, nil)
	if err != nil {
		return "", fmt.Errorf("sign the request: %w", err)
	}
	return jwt.Signed(signer).Claims(claims{
		Claims: jwt.Claims{
			Issuer: r.Operator, Audience: jwt.Audience{r.Cluster},
			IssuedAt: jwt.NewNumericDate(now), Expiry: jwt.NewNumericDate(now.Add(MaxValidity)),
		},
		Method: http.MethodPost, Path: r.Path, BodySHA256: digest(r.Body), TokenSHA256: digest([]byte(r.Token)),
	}).Serialize()
}

// Verified describes an authentic signature.
type Verified struct {
	KeyID   string
	Expires time.Time
}

// Verify checks that one of the policy's keys signed r. The caller must check the expiry,
// because an expired signature can still retry a committed request (PROTOCOL 9).
func (p Policy) Verify(signature string, r Request, now time.Time) (Verified, error) {
	if len(signature) > maxSignatureBytes {
		return Verified{}, fmt.Errorf("the signature exceeds %d bytes", maxSignatureBytes)
	}
	parsed, err := jwt.ParseSigned(signature, algorithms)
	if err != nil {
		return Verified{}, errors.New(`the signature is not a JWT with "alg": "EdDSA"`)
	}
	id := parsed.Headers[0].KeyID
	key := p.Key(id)
	if key == nil {
		return Verified{}, fmt.Errorf("the operator has no key with the kid %.50q", id)
	}
	var c claims
	switch err := parsed.Claims(verifier(key), &c); {
	case errors.Is(err, jose.ErrCryptoFailure):
		return Verified{}, fmt.Errorf("key %s did not make this signature", id)
	case err != nil:
		return Verified{}, errors.New("the claims iat and exp must be numbers, and the others strings")
	}
	if err := c.check(r, now); err != nil {
		return Verified{}, err
	}
	return Verified{KeyID: id, Expires: c.Expiry.Time()}, nil
}

func (c *claims) check(r Request, now time.Time) error {
	for _, claim := range []struct{ name, got, want string }{
		{"iss", c.Issuer, r.Operator},
		{"method", c.Method, http.MethodPost},
		{"path", c.Path, r.Path},
		{"body_sha256", c.BodySHA256, digest(r.Body)},
		{"token_sha256", c.TokenSHA256, digest([]byte(r.Token))},
	} {
		if claim.got != claim.want {
			return fmt.Errorf("the claim %s is %.80q, but this request needs %q", claim.name, claim.got, claim.want)
		}
	}
	latest := now.Add(clockSlack)
	switch validity := c.Expiry.Time().Sub(c.IssuedAt.Time()); {
	case !c.Audience.Contains(r.Cluster):
		return fmt.Errorf("the claim aud must be %q", r.Cluster)
	case c.IssuedAt == nil || validity <= 0 || validity > MaxValidity:
		return fmt.Errorf("the claim exp must be 1 to %.0f seconds after iat", MaxValidity.Seconds())
	case c.IssuedAt.Time().After(latest) || c.NotBefore.Time().After(latest):
		return fmt.Errorf("%w: this node's Unix time is %d", ErrNotYetValid, now.Unix())
	}
	return nil
}
