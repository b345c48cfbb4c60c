package signing

import (
	"bytes"
	"crypto"
	"crypto/ed25519"
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"errors"
	"fmt"

	"github.com/go-jose/go-jose/v4"

	"github.com/edgereel/edgereel/internal/textfile"
)

const generateHint = "create one with `openssl genpkey -algorithm ed25519`"

// KeyID returns the JWK thumbprint of a key (RFC 7638), or "" if the key is malformed.
func KeyID(key ed25519.PublicKey) string {
	sum, err := (&jose.JSONWebKey{Key: key}).Thumbprint(crypto.SHA256)
	if err != nil {
		return ""
	}
	return base64.RawURLEncoding.EncodeToString(sum)
}

// IsKeyID reports whether text has the form of a key's ID.
func IsKeyID(text string) bool {
	sum, err := base64.RawURLEncoding.DecodeString(text)
	return err == nil && len(sum) == crypto.SHA256.Size() && base64.RawURLEncoding.EncodeToString(sum) == text
}

// ParsePublicKey reads one Ed25519 public key, in PEM or as a JWK.
func ParsePublicKey(text []byte) (ed25519.PublicKey, error) {
	parsed, err := parseKey(text)
	if err != nil {
		return nil, err
	}
	key, ok := parsed.(ed25519.PublicKey)
	if !ok {
		return nil, errors.New("this is a private key: keep it secret, and register the output of `openssl pkey -pubout`")
	}
	return key, nil
}

// ParsePrivateKey reads one unencrypted Ed25519 private key, in PEM or as a JWK.
func ParsePrivateKey(text []byte) (ed25519.PrivateKey, error) {
	parsed, err := parseKey(text)
	if err != nil {
		return nil, err
	}
	key, ok := parsed.(ed25519.PrivateKey)
	if !ok {
		return nil, errors.New("this is a public key: signing needs the private key")
	}
	return key, nil
}

// parseKey returns an ed25519.PublicKey or an ed25519.PrivateKey.
func parseKey(text []byte) (key any, err error) {
	if text, err = textfile.Decode(text); err != nil {
		return nil, err
	}
	text = bytes.TrimSpace(text)
	switch block, rest := pem.Decode(text); {
	case bytes.HasPrefix(text, []byte("{")):
		var jwk jose.JSONWebKey
		err = jwk.UnmarshalJSON(text)
		key = jwk.Key
	case block == nil:
		return nil, errors.New("the key is neither PEM nor a JWK: " + generateHint)
	case bytes.Contains(rest, []byte("-----BEGIN")):
		return nil, errors.New("there are several PEM blocks: pass each key separately")
	case block.Type == "PUBLIC KEY":
		key, err = x509.ParsePKIXPublicKey(block.Bytes)
	case block.Type == "PRIVATE KEY":
		key, err = x509.ParsePKCS8PrivateKey(block.Bytes)
	default:
		return nil, fmt.Errorf("the PEM block %.40q is not an unencrypted Ed25519 key: %s", block.Type, generateHint)
	}
	if err != nil {
		return nil, fmt.Errorf("the key is malformed: %w", err)
	}
	switch key.(type) {
	case ed25519.PublicKey, ed25519.PrivateKey:
		return key, nil
	}
	return nil, errors.New("this is not an Ed25519 key: " + generateHint)
}
