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

// fileVersion is the newest form of the three files this build reads.
const fileVersion = 1

// What is wrong with sealed bytes. Neither says anything of their content.
var (
	// ErrUnknownKey means the ring does not hold the key they were sealed with.
	ErrUnknownKey = errors.New("sealed with a key that is not in the ring")
	// ErrSealBroken means they were altered, or sealed for something else.
	ErrSealBroken = errors.New("the seal is broken")
)

// Key states. A decrypt_only key opens what it sealed and seals nothing new.
const (
	stateActive      = "active"
	stateDecryptOnly = "decrypt_only"
	stateVerifyOnly  = "verify_only"
)

// readSecret decodes the JSON file at path into form, and refuses a file that
// others can read.
func readSecret(path string, form any) error {
	text, err := secretfile.Read(path)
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

// writeSecret replaces the file at path whole or not at all, and returns when that is
// durable: what is sealed with a new key is lost with the key. A wrapped file stays wrapped.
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

// newKeyID names a key at random, so that two rotations never collide.
func newKeyID(random io.Reader) (string, error) {
	var id [6]byte
	if err := fill(random, id[:]); err != nil {
		return "", err
	}
	return hex.EncodeToString(id[:]), nil
}

// Related says whether two key files of one kind are of the same cluster: directories with the
// same lookup key, or seed or token keys with an id in common.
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
