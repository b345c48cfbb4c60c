package seeds

import (
	"crypto/ed25519"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/edgereel/edgereel/api/token"
)

// Tokens holds the keys that sign and verify player and operator tokens. A node with
// only the public keys can verify tokens but not issue them.
type Tokens struct {
	keys []tokenKey
}

type tokenKey struct {
	ID     string            `json:"id"`
	Public ed25519.PublicKey `json:"public"`
	// Seed is the 32-byte Ed25519 private key seed. It is absent on a node that only
	// verifies.
	Seed    []byte    `json:"private,omitempty"`
	Created time.Time `json:"created"`
	State   string    `json:"state"`
}

type tokensFile struct {
	Version int        `json:"version"`
	Keys    []tokenKey `json:"keys"`
}

// NewTokens generates one signing key. If random is nil, crypto/rand is used.
func NewTokens(random io.Reader, now time.Time) (*Tokens, error) {
	random = orSystem(random)
	id, err := newKeyID(random)
	if err != nil {
		return nil, err
	}
	seed := make([]byte, ed25519.SeedSize)
	if err := fill(random, seed); err != nil {
		return nil, err
	}
	public, _ := ed25519.NewKeyFromSeed(seed).Public().(ed25519.PublicKey)
	return &Tokens{keys: []tokenKey{{ID: id, Public: public, Seed: seed, Created: now.UTC(), State: stateActive}}}, nil
}

// LoadTokens reads a file written by Save.
func LoadTokens(path string) (*Tokens, error) {
	var form tokensFile
	if err := readSecret(path, &form); err != nil {
		return nil, err
	}
	t := &Tokens{keys: form.Keys}
	if err := t.check(); err != nil {
		return nil, fmt.Errorf("key file %s: %w", path, err)
	}
	return t, nil
}

func (t *Tokens) check() error {
	if len(t.keys) == 0 {
		return errors.New("no keys, so tokens cannot be verified")
	}
	seen := map[string]bool{}
	for i, k := range t.keys {
		switch {
		case k.ID == "" || seen[k.ID]:
			return fmt.Errorf("key %d has a missing or duplicate id", i)
		case len(k.Public) != ed25519.PublicKeySize:
			return fmt.Errorf("key %q has a public key of %d bytes, want %d", k.ID, len(k.Public), ed25519.PublicKeySize)
		case k.State != stateActive && k.State != stateVerifyOnly:
			return fmt.Errorf("key %q is %q, want %s or %s", k.ID, k.State, stateActive, stateVerifyOnly)
		case len(k.Seed) != 0 && len(k.Seed) != ed25519.SeedSize:
			return fmt.Errorf("key %q has a private key of %d bytes, want %d", k.ID, len(k.Seed), ed25519.SeedSize)
		case len(k.Seed) != 0 && !k.Public.Equal(ed25519.NewKeyFromSeed(k.Seed).Public()):
			return fmt.Errorf("the public and private parts of key %q do not match", k.ID)
		}
		seen[k.ID] = true
	}
	return nil
}

// Save atomically writes the keys to a file that only its owner can read.
func (t *Tokens) Save(path string) error {
	return writeSecret(path, tokensFile{Version: fileVersion, Keys: t.keys})
}

// Issuer returns an issuer of access tokens for the given cluster, which signs with
// the newest active key. It fails if this node has no active private key. A nil clock
// means time.Now.
func (t *Tokens) Issuer(cluster string, now func() time.Time) (token.Issuer, error) {
	var newest *tokenKey
	for i := range t.keys {
		k := &t.keys[i]
		if k.State == stateActive && len(k.Seed) != 0 && (newest == nil || k.Created.After(newest.Created)) {
			newest = k
		}
	}
	if newest == nil {
		return token.Issuer{}, errors.New("no active signing key; this node cannot issue tokens")
	}
	return token.Issuer{Key: ed25519.NewKeyFromSeed(newest.Seed), KeyID: newest.ID, Audience: cluster, Now: now}, nil
}

// Verifier returns a verifier of access tokens for the given cluster. It accepts
// signatures from active and verify-only keys. A nil clock means time.Now.
func (t *Tokens) Verifier(cluster string, now func() time.Time) token.Verifier {
	keys := make(map[string]ed25519.PublicKey, len(t.keys))
	for _, k := range t.keys {
		keys[k.ID] = k.Public
	}
	return token.Verifier{Keys: keys, Audience: cluster, Now: now}
}

// Format implements fmt.Formatter so that no verb prints the keys.
func (t Tokens) Format(f fmt.State, _ rune) { fmt.Fprint(f, "seeds.Tokens") }
