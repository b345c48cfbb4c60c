package secretfile

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/edgereel/edgereel/internal/textfile"
)

const (
	version = 1
	keySize = 32
)

var errDamaged = errors.New("the wrapped file is corrupt: restore it from a backup")

// envelope is the content of a wrapped (encrypted) key file. The paths in its provider
// settings may be relative on disk, but are absolute in memory.
type envelope struct {
	Version int    `json:"edgereel_wrapped"`
	Slots   []slot `json:"providers"`
	// Ciphertext is the AES-256-GCM nonce, ciphertext and tag. The provider settings
	// are not authenticated, so that a path or address can be corrected in an editor.
	Ciphertext []byte `json:"ciphertext"`

	path string
}

// slot holds one provider's settings and the data key wrapped by that provider.
type slot struct {
	Age     *Age     `json:"age,omitempty"`
	Transit *Transit `json:"transit,omitempty"`
	DataKey string   `json:"data_key"`
}

func (s slot) provider() Provider {
	if s.Age != nil {
		return *s.Age
	}
	return *s.Transit
}

// isWrapped looks for the marker instead of parsing JSON, so that a truncated file is
// not mistaken for plaintext.
func isWrapped(raw []byte) bool {
	text, _ := io.ReadAll(textfile.NewReader(bytes.NewReader(raw))) // a damaged file must not pass for plaintext
	return bytes.Contains(text, []byte(`"edgereel_wrapped"`))
}

func decode(path string, raw []byte) (*envelope, error) {
	e := &envelope{path: path}
	text, err := textfile.Decode(raw)
	if err == nil {
		err = json.Unmarshal(text, e)
	}
	if e.Version > version {
		return nil, fmt.Errorf("%s is wrapped in version %d, this build reads version %d: run `edgereel node wrap --plain` with the newer program", path, e.Version, version)
	}
	if err != nil || e.Version != version || len(e.Slots) == 0 {
		return nil, fmt.Errorf("%s: %w", path, errDamaged)
	}
	for i, s := range e.Slots {
		if (s.Age == nil) == (s.Transit == nil) {
			return nil, fmt.Errorf("%s: %w", path, errDamaged)
		}
		e.Slots[i] = s.provider().slot(s.DataKey, func(name string) string { return find(name, path) })
	}
	return e, nil
}

// encode returns the contents of a wrapped file to be stored at path.
func encode(path string, data, key []byte, slots []slot) ([]byte, error) {
	aead, err := newCipher(key)
	if err != nil {
		return nil, err
	}
	e := envelope{Version: version, Ciphertext: aead.Seal(nil, nil, data, nil)} //nolint:gosec // this AEAD draws its own nonce
	for _, s := range slots {
		e.Slots = append(e.Slots, s.provider().slot(s.DataKey, func(file string) string { return nameFor(file, path) }))
	}
	text, err := json.MarshalIndent(e, "", "  ")
	return append(text, '\n'), err
}

func (e *envelope) open(key []byte) (data []byte, _ error) {
	aead, err := newCipher(key)
	if err == nil {
		data, err = aead.Open(nil, nil, e.Ciphertext, nil)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", e.path, errDamaged)
	}
	return data, nil
}

func newCipher(key []byte) (cipher.AEAD, error) {
	block, err := aes.NewCipher(key)
	if err != nil {
		return nil, err
	}
	return cipher.NewGCMWithRandomNonce(block)
}

// nameFor returns the path by which the encrypted file at wrapped refers to a file
// that its provider needs, such as an age identity. The path is relative if file is in
// the same directory as wrapped or in an ancestor directory, so that the two files can
// be moved together.
func nameFor(file, wrapped string) string {
	folder := filepath.Dir(absolute(wrapped))
	if down, err := filepath.Rel(filepath.Dir(file), folder); err == nil && filepath.IsLocal(down) {
		if up, err := filepath.Rel(folder, file); err == nil {
			return filepath.ToSlash(up)
		}
	}
	return file
}

// find resolves a path returned by nameFor, even if the wrapped file is reached
// through a symbolic link.
func find(name, wrapped string) string {
	if filepath.IsAbs(name) {
		return name
	}
	wrapped = absolute(wrapped)
	file := filepath.Join(filepath.Dir(wrapped), name)
	if target, err := filepath.EvalSymlinks(wrapped); err == nil && !exists(file) {
		if other := filepath.Join(filepath.Dir(target), name); exists(other) {
			return other
		}
	}
	return file
}

func exists(path string) bool {
	_, err := os.Lstat(path)
	return err == nil
}

func absolute(path string) string {
	if whole, err := filepath.Abs(path); err == nil {
		return whole
	}
	return path // no working directory; opening the file reports the error
}
