// Package token issues and verifies player and operator tokens. Tokens are JWTs, and
// EdDSA over Ed25519 is the only accepted algorithm.
//
// [Verifier.Verify] succeeds only if a token is signed by one of the verifier's keys,
// has the right audience and is currently valid. It does not decide what a role may
// do, and it does not check revocation. Shards do that by comparing
// [Claims.Generation]. Removing a key from the verifier invalidates all tokens signed
// with it.
//
// # Concurrency
//
// Issuer and Verifier are read-only after construction and safe for concurrent use. To
// change the keys, create a new Verifier.
//
// # Errors
//
// Every verification error is exactly one of the sentinel errors, so a caller can
// distinguish a player who needs to sign in again from an attack.
package token

import (
	"cmp"
	"crypto/ed25519"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/jwt"
)

// Errors returned for an invalid token.
var (
	// ErrMissing means the call carried no bearer token.
	ErrMissing = errors.New("no token")
	// ErrMalformed means the token cannot be parsed or lacks required claims.
	ErrMalformed = errors.New("the token is malformed")
	// ErrForged means no known key signed exactly these claims.
	ErrForged = errors.New("the token's signature is not valid")
	// ErrExpired means the token is authentic but has expired.
	ErrExpired = errors.New("the token has expired")
	// ErrNotYetValid means the token's validity period has not started.
	ErrNotYetValid = errors.New("the token is not valid yet")
	// ErrWrongAudience means the token was made for another cluster.
	ErrWrongAudience = errors.New("the token is for another cluster")
)

const (
	issuer = "edgereel"
	// maxLength bounds the work an unauthenticated caller can cause.
	maxLength = 4 << 10
	// slack is how far the clock of the issuing node may be ahead of ours.
	slack = 10 * time.Second
)

// RolePlayer is the only role in a player's token.
const RolePlayer = "player"

// Roles other than RolePlayer. If several operators share a cluster, give each of them
// only tokens from [Issuer.Brand] and [Issuer.Personal], which limit every role to one
// operator.
const (
	// RoleOperator has every permission at its own brand except [RoleStaffTokens].
	RoleOperator = "operator"
	// RoleAuditor may read and replay every shard's journal and read the cluster's
	// status.
	RoleAuditor = "auditor"
	// RoleAdmin may enable, disable and release games for all operators, and manage
	// studio keys.
	RoleAdmin = "admin"
	// RoleStudio may push modules. Their signatures are checked separately.
	RoleStudio = "studio"
	// RoleJoin may redeem the invitation of the node named in the token.
	RoleJoin = "join"
	// RoleLaunch is the role of a launch code, which can only be redeemed.
	RoleLaunch = "launch"
	// RoleRoundLink may read the round that [Claims.RoundLink] names.
	RoleRoundLink = "round-link"
)

// Claims holds the contents of a verified token. Player and Wallet are empty in an
// operator's token.
type Claims struct {
	Operator string
	Player   string
	Wallet   string
	Roles    []string
	Expires  time.Time
	// Generation is used for revocation. In a player's token it is the wallet's token
	// generation. Blocking the player raises that generation, which revokes older
	// tokens. In other tokens it is the token's serial number.
	Generation uint64
	// KeyID identifies the signing key.
	KeyID string
	// Subject is the person that a personal token was issued to. All the roles of such
	// a token are limited to the operator or studio that Operator names.
	Subject string
	// PaymentDigest is set only in an approval; see [Issuer.Approval].
	PaymentDigest string
	// Launch is set in a launch code, and in a player's token that is bound to one game.
	Launch *Launch
	// RoundLink is set in a token from [Issuer.RoundLinkBy].
	RoundLink *RoundLink
	// Limited is set if [Issuer.Brand] has limited the token's roles. See [Claims.Tenant].
	Limited bool
	// IssuedBy is set in a token from [Issuer.SeamlessPlayerBy] or [Issuer.RoundLinkBy]. It serves only to check revocation.
	IssuedBy *Claims
	// SealedCasinoToken is the encrypted token with which a seamless wallet's bets are sent.
	SealedCasinoToken []byte
}

// HasRole reports whether the token carries the role.
func (c Claims) HasRole(role string) bool { return slices.Contains(c.Roles, role) }

type privateClaims struct {
	Operator string   `json:"operator"`
	Player   string   `json:"player,omitempty"`
	Wallet   string   `json:"wallet,omitempty"`
	Roles    []string `json:"roles"`
	// Generation is omitted if it is 0, as in all tokens issued by v0.1.0.
	Generation uint64 `json:"generation,omitempty"`
	// Personal is set in a personal token, whose Roles are then only rolePersonal.
	Personal *personalClaims `json:"personal,omitempty"`
	// Launch is set if Roles is only roleLaunched.
	Launch *Launch `json:"launch,omitempty"`
	// RoundLink is set if Roles is only RoleRoundLink.
	RoundLink *RoundLink `json:"round_link,omitempty"`
	// Limited is set if Roles is only roleLimited.
	Limited limitedRoles `json:"limited,omitempty"`
	By      *issuedBy    `json:"by,omitempty"`
	Casino  []byte       `json:"casino,omitempty"`
	// EdgesOnly is ignored by v0.8.0, so edges of that release accept the token too.
	EdgesOnly bool `json:"edges_only,omitempty"`
}

// addTo adds the claims that belong to one kind of token.
func (p *privateClaims) addTo(claims *Claims) error {
	return cmp.Or(p.Personal.addTo(claims), p.Launch.addTo(claims), p.Limited.addTo(claims), p.RoundLink.addTo(claims))
}

// Issuer signs tokens. All fields but Now and Backdate are required.
type Issuer struct {
	Key ed25519.PrivateKey
	// KeyID names the public key to verifiers.
	KeyID string
	// Audience is the cluster that the tokens are valid for.
	Audience string
	// Now is the wall clock; nil means time.Now.
	Now func() time.Time
	// Backdate makes a token valid from that long before its issue, so that it still works after
	// the clocks are set back. It does not change the expiry.
	Backdate time.Duration
}

// Player issues a token for one wallet of one player. ttl is counted from now
// and rounded down to seconds.
func (i Issuer) Player(operator, player, wallet string, ttl time.Duration) (string, error) {
	if player == "" || wallet == "" {
		return "", errors.New("issue player token: player and wallet are required")
	}
	return i.issue(privateClaims{Operator: operator, Player: player, Wallet: wallet, Roles: []string{RolePlayer}}, ttl)
}

// Operator issues a token for an operator's own staff or systems.
func (i Issuer) Operator(operator string, roles []string, ttl time.Duration) (string, error) {
	return i.Numbered(operator, roles, 0, ttl)
}

// Numbered is like Operator, but gives the token a serial number. A revocation
// invalidates a holder's tokens below a certain number, so a token issued afterwards
// needs at least that number.
func (i Issuer) Numbered(operator string, roles []string, number uint64, ttl time.Duration) (string, error) {
	if len(roles) == 0 || slices.Contains(roles, RolePlayer) {
		return "", errors.New("issue operator token: at least one role is required, and the player role is not allowed")
	}
	return i.issue(privateClaims{Operator: operator, Roles: roles, Generation: number}, ttl)
}

// ForEdges copies an administrator's token for use at edges only. The copy has the same holder
// and number, so both are revoked together.
func (i Issuer) ForEdges(admin Claims, ttl time.Duration) (string, error) {
	i.Backdate = ttl // an edge whose clock is behind must still be open to diagnosis
	return i.issue(privateClaims{Operator: admin.Operator, Roles: admin.Roles, Generation: admin.Generation, EdgesOnly: true}, ttl)
}

func (i Issuer) issue(claims privateClaims, ttl time.Duration) (string, error) {
	if len(i.Key) != ed25519.PrivateKeySize || i.KeyID == "" || i.Audience == "" {
		return "", errors.New("issue token: the issuer has no key, key id or audience")
	}
	if claims.Operator == "" || ttl < time.Second {
		return "", errors.New("issue token: an operator and a lifetime of at least one second are required")
	}
	now := clock(i.Now)
	signer, err := jose.NewSigner(
		jose.SigningKey{Algorithm: jose.EdDSA, Key: jose.JSONWebKey{Key: i.Key, KeyID: i.KeyID}},
		(&jose.SignerOptions{}).WithType("JWT"),
	)
	if err != nil {
		return "", fmt.Errorf("issue token: %w", err)
	}
	text, err := jwt.Signed(signer).Claims(claims).Claims(jwt.Claims{
		Issuer:    issuer,
		Audience:  jwt.Audience{i.Audience},
		IssuedAt:  jwt.NewNumericDate(now),
		NotBefore: jwt.NewNumericDate(now.Add(-i.Backdate)),
		Expiry:    jwt.NewNumericDate(now.Add(ttl)),
	}).Serialize()
	if err != nil {
		return "", fmt.Errorf("issue token: %w", err)
	}
	return text, nil
}

// Verifier checks tokens. Keys and Audience are required.
type Verifier struct {
	// Keys maps key IDs to public keys. Keep an old key until its last token has
	// expired.
	Keys map[string]ed25519.PublicKey
	// Audience is the cluster that tokens must have been issued for.
	Audience string
	// AtEdge also admits the tokens from [Issuer.ForEdges].
	AtEdge bool
	// Now is the wall clock; nil means time.Now.
	Now func() time.Time
}

// Verify returns the claims of a valid token, or one of the package's errors. With
// ErrExpired it also returns the claims, because a retry of a committed request gets
// its result even if the token has expired since.
func (v Verifier) Verify(text string) (Claims, error) {
	if text == "" {
		return Claims{}, ErrMissing
	}
	if len(text) > maxLength {
		return Claims{}, ErrMalformed
	}
	// Never let the token choose the algorithm: "none" or an HMAC keyed with our
	// public key must not verify.
	parsed, err := jwt.ParseSigned(text, []jose.SignatureAlgorithm{jose.EdDSA})
	if err != nil {
		if algorithm := (*jose.ErrUnexpectedSignatureAlgorithm)(nil); errors.As(err, &algorithm) {
			return Claims{}, ErrForged
		}
		return Claims{}, ErrMalformed
	}
	if len(parsed.Headers) != 1 {
		return Claims{}, ErrMalformed
	}
	key, ok := v.Keys[parsed.Headers[0].KeyID]
	if !ok || len(key) != ed25519.PublicKeySize {
		return Claims{}, ErrForged
	}
	var private privateClaims
	var public jwt.Claims
	if err := parsed.Claims(key, &private, &public); err != nil {
		// The library verifies the signature before it parses the claims.
		if errors.Is(err, jose.ErrCryptoFailure) {
			return Claims{}, ErrForged
		}
		return Claims{}, ErrMalformed
	}
	return v.accept(private, public, parsed.Headers[0].KeyID)
}

func (v Verifier) accept(private privateClaims, public jwt.Claims, keyID string) (Claims, error) {
	// A verifier with an empty audience must not accept any token.
	if v.Audience == "" || !public.Audience.Contains(v.Audience) || public.Issuer != issuer {
		return Claims{}, ErrWrongAudience
	}
	if private.EdgesOnly && !v.AtEdge {
		return Claims{}, ErrWrongAudience
	}
	if private.Operator == "" || len(private.Roles) == 0 || public.Expiry == nil || public.NotBefore == nil {
		return Claims{}, ErrMalformed
	}
	isPlayer := slices.Contains(private.Roles, RolePlayer)
	if isPlayer != (private.Player != "") || isPlayer != (private.Wallet != "") {
		return Claims{}, ErrMalformed
	}
	claims := Claims{
		Operator: private.Operator,
		Player:   private.Player,
		Wallet:   private.Wallet,
		Roles:    private.Roles,
		Expires:  public.Expiry.Time(),

		Generation: private.Generation,
		KeyID:      keyID,
		IssuedBy:   private.By.claims(private.Operator),

		SealedCasinoToken: private.Casino,
	}
	if err := private.addTo(&claims); err != nil {
		return Claims{}, err
	}
	now := clock(v.Now)
	if !now.Before(public.Expiry.Time()) {
		return claims, ErrExpired
	}
	if now.Add(slack).Before(public.NotBefore.Time()) {
		return Claims{}, ErrNotYetValid
	}
	return claims, nil
}

// Peek returns a token's claims without verifying it, so that its holder can check its
// purpose and expiry. Never use the result for authorization.
func Peek(text string) (Claims, error) {
	parsed, err := jwt.ParseSigned(text, []jose.SignatureAlgorithm{jose.EdDSA})
	var private privateClaims
	var public jwt.Claims
	if err == nil {
		err = parsed.UnsafeClaimsWithoutVerification(&private, &public)
	}
	if err != nil || public.Expiry == nil {
		return Claims{}, ErrMalformed
	}
	claims := Claims{Operator: private.Operator, Player: private.Player, Wallet: private.Wallet, Roles: private.Roles, Expires: public.Expiry.Time()}
	if err := private.addTo(&claims); err != nil {
		return Claims{}, err
	}
	return claims, nil
}

// PeekAudience returns the cluster that a token names, or "". Like [Peek], it verifies nothing.
func PeekAudience(text string) string {
	var public jwt.Claims
	parsed, err := jwt.ParseSigned(text, []jose.SignatureAlgorithm{jose.EdDSA})
	if err != nil || parsed.UnsafeClaimsWithoutVerification(&public) != nil || len(public.Audience) == 0 {
		return ""
	}
	return public.Audience[0]
}

// Bearer extracts the token from an Authorization header. It returns ErrMissing if the
// header is empty and ErrMalformed if it uses another scheme.
func Bearer(authorization string) (string, error) {
	if authorization == "" {
		return "", ErrMissing
	}
	scheme, text, _ := strings.Cut(authorization, " ")
	if !strings.EqualFold(scheme, "bearer") {
		return "", ErrMalformed
	}
	if text = strings.TrimSpace(text); text == "" {
		return "", ErrMissing
	}
	return text, nil
}

func clock(now func() time.Time) time.Time {
	if now == nil {
		return time.Now()
	}
	return now()
}
