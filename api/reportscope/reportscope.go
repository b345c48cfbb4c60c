// Package reportscope is the contract between a node, which authorizes a report call, and the
// analytics service, which serves it. The node sends a shared secret and the caller's scope.
// The service never sees the caller's token.
package reportscope

import (
	"crypto/subtle"
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"connectrpc.com/connect/v2"

	"github.com/edgereel/edgereel/internal/secretfile"
)

const (
	scopeHeader    = "Edgereel-Report-Scope"
	minSecretBytes = 26
)

// Scope is what a caller may see. The zero value is a studio without games.
type Scope struct {
	All      bool     `json:"all,omitempty"`
	Operator string   `json:"operator,omitempty"`
	Games    []string `json:"games,omitempty"`
}

// IsStudio reports whether the caller may see only the totals of Games.
func (s Scope) IsStudio() bool { return !s.All && s.Operator == "" }

// AddTo adds the scope and the secret to a request.
func (s Scope) AddTo(header *connect.Header, secret string) {
	encoded, _ := json.Marshal(s) // strings and booleans always encode
	header.Set("Authorization", "Bearer "+secret)
	header.Set(scopeHeader, string(encoded))
}

// From returns the scope of a request that carries the secret.
func From(header *connect.Header, secret string) (Scope, error) {
	if secret == "" || subtle.ConstantTimeCompare([]byte(header.Get("Authorization")), []byte("Bearer "+secret)) != 1 {
		return Scope{}, errors.New("the analytics service accepts only calls from nodes whose analytics.secret_file matches its own secret")
	}
	var s Scope
	decoder := json.NewDecoder(strings.NewReader(header.Get(scopeHeader)))
	decoder.DisallowUnknownFields() // a newer node's restriction must not be ignored
	if err := decoder.Decode(&s); err != nil {
		return Scope{}, fmt.Errorf("the analytics service cannot read the caller's scope: %w", err)
	}
	return s, nil
}

// ReadSecret reads the shared secret from a private file.
func ReadSecret(path string) (string, error) {
	content, err := secretfile.ReadText(path)
	if err != nil {
		return "", fmt.Errorf("read the report secret: %w", err)
	}
	secret := strings.TrimSpace(string(content))
	if err := CheckSecret(secret); err != nil {
		return "", fmt.Errorf("%s: %w", path, err)
	}
	return secret, nil
}

// CheckSecret refuses a secret that is short or does not fit into a header.
func CheckSecret(secret string) error {
	if len(secret) < minSecretBytes || strings.ContainsFunc(secret, func(r rune) bool { return r <= ' ' || r > '~' }) {
		return fmt.Errorf("the secret must be one word of at least %d ASCII characters; create it with: openssl rand -hex 32", minSecretBytes)
	}
	return nil
}
