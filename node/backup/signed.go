package backup

import (
	"bytes"
	"context"
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"

	"github.com/edgereel/edgereel/api/dsse"
	"github.com/edgereel/edgereel/storage/objectstore"
)

const (
	// A document has the version that introduced its type. sharedVersion added batches and
	// the nodes' heads.
	firstVersion  = 1
	sharedVersion = 2

	payloadType      = "application/vnd.edgereel.backup+json"
	maxDocumentBytes = 16 << 20
	// maxBatchBytes allows a full part for each of 256 shards and the registry, in base64.
	maxBatchBytes = 384 * maxPartBytes
)

// envelope is a DSSE envelope whose payload is a document.
type envelope struct {
	PayloadType string      `json:"payloadType"`
	Payload     []byte      `json:"payload"`
	Signatures  []signature `json:"signatures"`
	// Objects is set in a batch. The payload has their digests.
	Objects [][]byte `json:"objects,omitempty"`
}

type signature struct {
	// KeyID is the public key itself.
	KeyID []byte `json:"keyid"`
	Sig   []byte `json:"sig"`
}

// document binds a body to its name, which includes the cluster, series and group.
type document struct {
	Version int             `json:"version"`
	Name    string          `json:"name"`
	Body    json.RawMessage `json:"body"`
}

// Fingerprint identifies a signing key.
func Fingerprint(key ed25519.PublicKey) string {
	sum := sha256.Sum256(key)
	return hex.EncodeToString(sum[:16])
}

func publicOf(key ed25519.PrivateKey) ed25519.PublicKey {
	return ed25519.PublicKey(key[ed25519.SeedSize:])
}

func putSigned(ctx context.Context, store objectstore.Store, key ed25519.PrivateKey, name string, body any) error {
	e, err := sign(key, firstVersion, name, body)
	if err != nil {
		return err
	}
	return putJSON(ctx, store, name, e)
}

// putShared stores a document that readers of the first version reject.
func (w *Writer) putShared(ctx context.Context, name string, body any, objects [][]byte) error {
	e, err := sign(w.cfg.SigningKey, sharedVersion, name, body)
	if err != nil {
		return err
	}
	e.Objects = objects
	return putJSON(ctx, w.Store, name, e)
}

func sign(key ed25519.PrivateKey, version int, name string, body any) (envelope, error) {
	text, err := json.Marshal(body)
	if err == nil {
		text, err = json.Marshal(document{version, name, text})
	}
	if err != nil {
		return envelope{}, fmt.Errorf("encode %s: %w", name, err)
	}
	return envelope{PayloadType: payloadType, Payload: text, Signatures: []signature{{publicOf(key), ed25519.Sign(key, dsse.PAE(payloadType, text))}}}, nil
}

// getSigned verifies a document against a signer's fingerprint and decodes its body.
func getSigned(ctx context.Context, store objectstore.Store, signer, name string, body any) error {
	var e envelope
	if err := getJSON(ctx, store, name, &e); err != nil {
		return err
	}
	return e.open(signer, name, body)
}

func (e envelope) open(signer, name string, body any) error {
	if e.PayloadType != payloadType || len(e.Signatures) != 1 || len(e.Signatures[0].KeyID) != ed25519.PublicKeySize {
		return ErrCorruptManifest.errorf("%s is not a backup manifest with one signature", name)
	}
	var doc document
	switch s := e.Signatures[0]; {
	case !ed25519.Verify(s.KeyID, dsse.PAE(payloadType, e.Payload), s.Sig):
		return ErrBadSignature.errorf("%s does not match its signature", name)
	case Fingerprint(s.KeyID) != signer:
		return ErrWrongSigner.errorf("%s is signed by %s instead of %s", name, Fingerprint(s.KeyID), signer)
	case json.Unmarshal(e.Payload, &doc) != nil:
		return ErrCorruptManifest.errorf("%s has an invalid payload", name)
	case doc.Version != firstVersion && doc.Version != sharedVersion:
		return ErrNewerFormat.errorf("%s has version %d, which this binary is too old to judge: use a newer build", name, doc.Version)
	case doc.Name != name:
		return ErrSwappedManifest.errorf("%s was signed as %s", name, doc.Name)
	}
	if err := json.Unmarshal(doc.Body, body); err != nil {
		return ErrCorruptManifest.errorf("%s: %w", name, err)
	}
	return nil
}

func putJSON(ctx context.Context, store objectstore.Store, name string, value any) error {
	text, err := json.Marshal(value)
	if err != nil {
		return fmt.Errorf("encode %s: %w", name, err)
	}
	return store.Put(ctx, name, bytes.NewReader(text))
}

func getJSON(ctx context.Context, store objectstore.Store, name string, value any) error {
	r, err := store.Get(ctx, name)
	if errors.Is(err, objectstore.ErrNotFound) {
		return ErrMissingManifest.errorf("%s does not exist", name)
	}
	if err != nil {
		return err
	}
	defer r.Close()
	limit := int64(maxDocumentBytes)
	if isBatch(name) {
		limit = maxBatchBytes
	}
	text, err := io.ReadAll(io.LimitReader(r, limit))
	if err != nil {
		return fmt.Errorf("read %s: %w", name, err)
	}
	if err := json.Unmarshal(text, value); err != nil {
		return ErrCorruptManifest.errorf("%s: %w", name, err)
	}
	return nil
}
