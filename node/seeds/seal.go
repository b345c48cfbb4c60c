package seeds

import (
	"encoding/binary"
	"fmt"
	"io"

	"golang.org/x/crypto/chacha20poly1305"
)

const (
	keyBytes = chacha20poly1305.KeySize
	// sealVersion is the first byte of all sealed data. Version 1 is
	// XChaCha20-Poly1305 with a random 24-byte nonce. Unlike the 12-byte nonce of
	// AES-GCM, it has no practical risk of collision however long a key is used.
	sealVersion = 1
	headerBytes = 1 + chacha20poly1305.NonceSizeX
)

// seal encrypts the plaintext. The result consists of the format version, the nonce
// and the ciphertext, in that order.
func seal(random io.Reader, key, plain, associated []byte) ([]byte, error) {
	aead, err := chacha20poly1305.NewX(key)
	if err != nil {
		return nil, fmt.Errorf("use key: %w", err)
	}
	sealed := make([]byte, headerBytes, headerBytes+len(plain)+aead.Overhead())
	sealed[0] = sealVersion
	if err := fill(random, sealed[1:]); err != nil {
		return nil, err
	}
	return aead.Seal(sealed, sealed[1:headerBytes], plain, associated), nil //nolint:gosec // fill has drawn the nonce
}

func open(key, sealed, associated []byte) ([]byte, error) {
	if len(sealed) < headerBytes {
		return nil, ErrSealBroken
	}
	if sealed[0] != sealVersion {
		return nil, fmt.Errorf("sealed in format %d, but this build supports format %d", sealed[0], sealVersion)
	}
	aead, err := chacha20poly1305.NewX(key)
	if err != nil {
		return nil, fmt.Errorf("use key: %w", err)
	}
	plain, err := aead.Open(nil, sealed[1:headerBytes], sealed[headerBytes:], associated)
	if err != nil {
		return nil, ErrSealBroken
	}
	return plain, nil
}

// fields joins parts with length prefixes, so that different lists never produce the
// same bytes.
func fields(domain string, parts ...[]byte) []byte {
	b := append(make([]byte, 0, 128), domain...)
	b = append(b, 0, sealVersion)
	for _, p := range parts {
		b = binary.BigEndian.AppendUint32(b, uint32(len(p)))
		b = append(b, p...)
	}
	return b
}
