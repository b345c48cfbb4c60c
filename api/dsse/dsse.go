// Package dsse signs and verifies a studio's release attestation, which is an in-toto
// statement in a DSSE envelope. Ed25519 is the only supported algorithm.
//
// [Verify] returns a statement only if it has exactly one valid signature from a
// known, unrevoked key, and if its digests match the given module and PAR sheet. It
// does not check the module itself, or whether the studio may release the game.
//
// The formats are DSSE 1.0 (payload type application/vnd.in-toto+json) and in-toto
// Statement v1 with Edgereel's own [PredicateType], so other tools can create and read
// the envelopes.
//
// # Concurrency
//
// All functions are safe for concurrent use.
//
// # Errors
//
// Every error from Verify matches exactly one of the sentinel errors.
package dsse

import (
	"bytes"
	"cmp"
	"crypto/ed25519"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
)

// Errors returned by [Verify].
var (
	// ErrMalformed means the input is not an envelope with one valid statement. This
	// includes unknown and duplicate JSON keys.
	ErrMalformed = errors.New("the envelope is malformed")
	// ErrUnsigned means the envelope carries no signature.
	ErrUnsigned = errors.New("the envelope is not signed")
	// ErrPayloadType means the payload is not an in-toto statement.
	ErrPayloadType = errors.New("the envelope has the wrong payload type")
	// ErrUnknownKey means the signing key is not registered for any studio.
	ErrUnknownKey = errors.New("the key is not registered for any studio")
	// ErrRevokedKey means the signing key has been revoked.
	ErrRevokedKey = errors.New("the key is revoked")
	// ErrSignature means the named key did not sign these bytes.
	ErrSignature = errors.New("the signature is not valid")
	// ErrWrongModule means the statement is about another module.
	ErrWrongModule = errors.New("the statement is about another module")
	// ErrWrongSheet means the statement is about another PAR sheet.
	ErrWrongSheet = errors.New("the statement is about another PAR sheet")
	// ErrWrongFrontEnd means the statement names another front end, or only one side has one.
	ErrWrongFrontEnd = errors.New("the signature is for a different front end")
	// ErrWrongStudio means the key does not belong to the studio in the statement.
	ErrWrongStudio = errors.New("the key does not belong to the studio in the statement")
)

const (
	// PayloadType is the type of every payload.
	PayloadType = "application/vnd.in-toto+json"
	// MaxBytes is the maximum size of an envelope. A typical one is about 1 KiB.
	MaxBytes = 64 << 10
	// keyIDLength is the length of a key ID in hexadecimal digits.
	keyIDLength = 16
)

// Key is a studio's public key as stored in the registry.
type Key struct {
	Studio  string
	Public  ed25519.PublicKey
	Revoked bool
}

// KeyFunc looks up a key by ID and reports whether it was found. The ID is empty if
// the envelope does not specify one.
type KeyFunc func(keyID string) (Key, bool)

// Subject identifies the files that an envelope must attest to.
type Subject struct {
	// Module and ParSheet are the SHA-256 of the two files.
	Module, ParSheet [32]byte
	// FrontEnd is the SHA-256 of the front end's zip, or zero if there is none.
	FrontEnd [32]byte
}

// envelope is DSSE's JSON form.
type envelope struct {
	Payload     string      `json:"payload"` // base64
	PayloadType string      `json:"payloadType"`
	Signatures  []signature `json:"signatures"`
}

type signature struct {
	// KeyID is a hint, which DSSE lets a signer leave out.
	KeyID string `json:"keyid,omitempty"`
	Sig   string `json:"sig"` // base64
}

// Verified is a statement with the key that signed it.
type Verified struct {
	Statement Statement
	KeyID     string
}

// PAE returns DSSE's pre-authentication encoding. It is signed instead of the bare
// payload, so that a signature cannot be reused for another payload type.
func PAE(payloadType string, payload []byte) []byte {
	var b bytes.Buffer
	b.WriteString("DSSEv1 " + strconv.Itoa(len(payloadType)) + " " + payloadType + " " + strconv.Itoa(len(payload)) + " ")
	b.Write(payload)
	return b.Bytes()
}

// Sign returns the signed envelope for a release as one line of JSON. The output is
// deterministic.
func Sign(r Release, s Subject, key ed25519.PrivateKey) ([]byte, error) {
	if len(key) != ed25519.PrivateKeySize {
		return nil, errors.New("sign a release: the key is not an Ed25519 private key")
	}
	payload, err := newStatement(r, s)
	if err != nil {
		return nil, fmt.Errorf("sign a release: %w", err)
	}
	public, _ := key.Public().(ed25519.PublicKey)
	text, err := json.Marshal(envelope{
		Payload: base64.StdEncoding.EncodeToString(payload), PayloadType: PayloadType,
		Signatures: []signature{{KeyID: KeyID(public), Sig: base64.StdEncoding.EncodeToString(ed25519.Sign(key, PAE(PayloadType, payload)))}},
	})
	if err != nil {
		return nil, fmt.Errorf("sign a release: %w", err)
	}
	return append(text, '\n'), nil
}

// Verify checks that the envelope was signed by one of keys and attests to the
// subject. It verifies the signature before it parses the payload.
func Verify(text []byte, about Subject, keys KeyFunc) (*Verified, error) {
	v, key, err := open(text, keys)
	if err != nil {
		return nil, err
	}
	s := &v.Statement
	if got, want := s.Subject[0].Digest.SHA256, hexOf(about.Module); got != want {
		return nil, fmt.Errorf("%w: it names SHA-256 %s, the module has %s", ErrWrongModule, got, want)
	}
	if got, want := s.Predicate.ParSheet.SHA256, hexOf(about.ParSheet); got != want {
		return nil, fmt.Errorf("%w: it names SHA-256 %s, the sheet has %s", ErrWrongSheet, got, want)
	}
	if got, want := s.Predicate.FrontEnd, about.frontEnd(); got != want {
		return nil, fmt.Errorf("%w: it names SHA-256 %q, the push has %q", ErrWrongFrontEnd, got.SHA256, want.SHA256)
	}
	if s.Predicate.Studio != key.Studio {
		return nil, fmt.Errorf("%w: it names %q, key %s belongs to %q", ErrWrongStudio, s.Predicate.Studio, v.KeyID, key.Studio)
	}
	return v, nil
}

// VerifyAmong is like [Verify], but takes a list of keys. If the envelope has no key
// ID, which DSSE allows, it tries each key.
func VerifyAmong(text []byte, about Subject, keys []Key) (*Verified, error) {
	e, payload, sig, err := parse(text)
	if err != nil {
		return nil, err
	}
	return Verify(text, about, func(id string) (Key, bool) {
		i := slices.IndexFunc(keys, func(k Key) bool {
			if id != "" {
				return KeyID(k.Public) == id
			}
			return len(k.Public) == ed25519.PublicKeySize && ed25519.Verify(k.Public, PAE(e.PayloadType, payload), sig)
		})
		if i < 0 {
			return Key{}, false
		}
		return keys[i], true
	})
}

func open(text []byte, keys KeyFunc) (*Verified, Key, error) {
	e, payload, sig, err := parse(text)
	if err != nil {
		return nil, Key{}, err
	}
	id := e.Signatures[0].KeyID
	key, known := keys(id)
	if id == "" && known && len(key.Public) == ed25519.PublicKeySize {
		id = KeyID(key.Public)
	}
	switch {
	// Recompute the ID from the key, so that a key stored under the wrong ID cannot
	// attribute a statement to the wrong signer.
	case !known || len(key.Public) != ed25519.PublicKeySize || KeyID(key.Public) != id:
		return nil, Key{}, fmt.Errorf("%w: key id %s", ErrUnknownKey, cmp.Or(id, "is missing, and no known key matches the signature"))
	case key.Revoked:
		return nil, Key{}, fmt.Errorf("%w: key id %s of studio %q", ErrRevokedKey, id, key.Studio)
	case !ed25519.Verify(key.Public, PAE(e.PayloadType, payload), sig):
		return nil, Key{}, fmt.Errorf("%w: key id %s did not sign this payload", ErrSignature, id)
	}
	s, err := parseStatement(payload)
	if err != nil {
		return nil, Key{}, err
	}
	return &Verified{Statement: *s, KeyID: id}, key, nil
}

// parse validates an envelope and returns it with its decoded payload and signature.
// It does not verify the signature.
func parse(text []byte) (*envelope, []byte, []byte, error) {
	if len(text) > MaxBytes {
		return nil, nil, nil, malformed("it has %d bytes, the limit is %d", len(text), MaxBytes)
	}
	e := &envelope{}
	if err := strict(text, e); err != nil {
		return nil, nil, nil, malformed("%w", err)
	}
	if e.PayloadType != PayloadType {
		return nil, nil, nil, fmt.Errorf("%w: %q, want %q", ErrPayloadType, e.PayloadType, PayloadType)
	}
	switch n := len(e.Signatures); {
	case n == 0:
		return nil, nil, nil, ErrUnsigned
	case n > 1:
		return nil, nil, nil, malformed("it has %d signatures, want exactly one", n)
	}
	payload, err := fromBase64(e.Payload)
	if err != nil {
		return nil, nil, nil, malformed("payload: %w", err)
	}
	sig, err := fromBase64(e.Signatures[0].Sig)
	if err == nil && len(sig) == 0 {
		return nil, nil, nil, ErrUnsigned
	}
	if err == nil && len(sig) != ed25519.SignatureSize {
		err = fmt.Errorf("%d bytes, an Ed25519 signature has %d", len(sig), ed25519.SignatureSize)
	}
	if err != nil {
		return nil, nil, nil, malformed("signatures[0].sig: %w", err)
	}
	if id := e.Signatures[0].KeyID; id != "" && !isHex(id, keyIDLength) {
		return nil, nil, nil, malformed("signatures[0].keyid: %.64q is not a key id of %d hexadecimal digits", id, keyIDLength)
	}
	return e, payload, sig, nil
}

// fromBase64 decodes standard or URL-safe base64. DSSE requires verifiers to accept
// both.
func fromBase64(text string) ([]byte, error) {
	b, err := base64.StdEncoding.Strict().DecodeString(text)
	if err != nil {
		if b, again := base64.URLEncoding.Strict().DecodeString(text); again == nil {
			return b, nil
		}
		return nil, err
	}
	return b, nil
}

func malformed(format string, args ...any) error {
	return fmt.Errorf("%w: %w", ErrMalformed, fmt.Errorf(format, args...))
}

func hexOf(d [32]byte) string { return hex.EncodeToString(d[:]) }

func isHex(text string, length int) bool {
	if len(text) != length {
		return false
	}
	for _, c := range text {
		if (c < '0' || c > '9') && (c < 'a' || c > 'f') {
			return false
		}
	}
	return true
}
