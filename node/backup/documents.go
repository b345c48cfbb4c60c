package backup

import (
	"context"
	"crypto/ed25519"

	"github.com/edgereel/edgereel/storage/objectstore"
)

// SignerOf returns the fingerprint of a signing key.
func SignerOf(key ed25519.PrivateKey) string { return Fingerprint(publicOf(key)) }

// PutDocument signs and stores a document that belongs to no series.
func PutDocument(ctx context.Context, store objectstore.Store, key ed25519.PrivateKey, name string, body any) error {
	return putSigned(ctx, store, key, name, body)
}

// GetDocument verifies a document from PutDocument and decodes its body.
func GetDocument(ctx context.Context, store objectstore.Store, signer, name string, body any) error {
	return getSigned(ctx, store, signer, name, body)
}
