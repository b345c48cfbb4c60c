package seeds

import (
	"bytes"
	"crypto/rand"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/edgereel/edgereel/internal/secretfile"
)

// fileVersion is the format version of the three key files.
const fileVersion = 1

// Decryption errors. Neither reveals anything about the plaintext.
var (
	// ErrUnknownKey means that the data was sealed with a key that is not in the ring.
	ErrUnknownKey = errors.New("sealed with a key that is not in the ring")
	// ErrSealBroken means that the data was modified or was sealed for a different
	// context.
	ErrSealBroken = errors.New("decryption failed")
)

// Key states. Only active keys encrypt or sign new data.
const (
	stateActive      = "active"
	stateDecryptOnly = "decrypt_only"
	stateVerifyOnly  = "verify_only"
)

// readSecret decodes a JSON key file. It rejects a file that other users can read.
func readSecret(path string, form any) error {
	text, err := secretfile.ReadText(path)
	if err != nil {
		return fmt.Errorf("read key file: %w", err)
	}
	var head struct {
		Version int `json:"version"`
	}
	if err := json.Unmarshal(text, &head); err != nil {
		return fmt.Errorf("read key file %s: not valid JSON", path)
	}
	if head.Version != fileVersion {
		return fmt.Errorf("key file %s has version %d, this build reads version %d", path, head.Version, fileVersion)
	}
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(form); err != nil {
		return fmt.Errorf("read key file %s: %w", path, err)
	}
	return nil
}

// writeSecret replaces the file at path atomically and durably, because losing a new
// key would lose everything encrypted with it. If a key provider encrypted the old
// file, the new file is encrypted too.
func writeSecret(path string, form any) error {
	text, err := json.MarshalIndent(form, "", "  ")
	if err != nil {
		return fmt.Errorf("encode key file: %w", err)
	}
	if err := secretfile.Write(path, append(text, '\n'), path); err != nil {
		return fmt.Errorf("write key file: %w", err)
	}
	return nil
}

func orSystem(random io.Reader) io.Reader {
	if random == nil {
		return rand.Reader
	}
	return random
}

func fill(random io.Reader, into []byte) error {
	if _, err := io.ReadFull(random, into); err != nil {
		return fmt.Errorf("read randomness: %w", err)
	}
	return nil
}

// newKeyID returns a random key ID, so that independent rotations do not collide.
func newKeyID(random io.Reader) (string, error) {
	var id [6]byte
	if err := fill(random, id[:]); err != nil {
		return "", err
	}
	return hex.EncodeToString(id[:]), nil
}

// Related reports whether two key files belong to the same cluster. Two player
// directory files do if their lookup keys are equal. Two seed key files, or two token
// key files, do if they have a key ID in common.
func Related(a, b []byte) bool {
	type key struct {
		ID string `json:"id"`
	}
	var x, y struct {
		Lookup []byte `json:"lookup_key"`
		Keys   []key  `json:"keys"`
	}
	if json.Unmarshal(a, &x) != nil || json.Unmarshal(b, &y) != nil {
		return false
	}
	return len(x.Lookup) > 0 && bytes.Equal(x.Lookup, y.Lookup) ||
		slices.ContainsFunc(x.Keys, func(k key) bool { return slices.Contains(y.Keys, k) })
}
