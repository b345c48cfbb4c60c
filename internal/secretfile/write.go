package secretfile

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"

	"github.com/edgereel/edgereel/internal/bounded"
	"github.com/edgereel/edgereel/internal/durable"
	"github.com/edgereel/edgereel/internal/stall"
)

// Write atomically and durably replaces the file at path, with mode 0600. The
// directory must exist. The argument like is the path of a template file, and may
// equal path. The new file is encrypted for the same providers as the template. If the
// template is missing or not encrypted, Write stores plaintext.
//
// Write reuses the template's data key, so it needs only one reachable provider to
// write a file that all of them can unwrap.
func Write(path string, data []byte, like string) error {
	defer lockFolder(path)()
	w, err := wrappingOf(like)
	if err != nil {
		return fmt.Errorf("%s is not written: %w", path, err)
	}
	return w.write(path, data)
}

// WriteWrapped is like Write, but wraps the file with the age identity in
// identityFile, which it creates if necessary. Relative paths are resolved against the
// working directory.
func WriteWrapped(path string, data []byte, identityFile string) error {
	defer lockFolder(path)()
	w, err := newWrapping(context.Background(), []Provider{Age{Identity: identityFile}})
	if err != nil {
		return fmt.Errorf("%s is not written: %w", path, err)
	}
	return w.write(path, data)
}

// wrapping is a data key and its providers. With no providers it writes plaintext.
type wrapping struct {
	key   []byte
	slots []slot
}

func wrappingOf(path string) (wrapping, error) {
	e, err := load(context.Background(), path)
	if e == nil {
		return wrapping{}, err
	}
	key, _, err := e.dataKey()
	return wrapping{key, e.Slots}, err
}

// load parses a wrapped (encrypted) file. It returns nil if the file is missing or is
// plaintext. A wrapped file must pass the permission check, because it names the
// server to which the OpenBao or Vault token is sent, so anyone who can edit the file
// could steal the token.
func load(ctx context.Context, path string) (*envelope, error) {
	return stall.OnFile(ctx, path, func() (*envelope, error) { return readEnvelope(path) })
}

func readEnvelope(path string) (*envelope, error) {
	text, err := bounded.ReadFile(path, bounded.TextBytes)
	if errors.Is(err, fs.ErrNotExist) || err == nil && !isWrapped(text) {
		return nil, nil
	}
	if text, err = readPrivate(path); err != nil {
		return nil, err
	}
	return decode(path, text)
}

// newWrapping generates a data key and checks that each provider can wrap and unwrap
// it.
func newWrapping(ctx context.Context, providers []Provider) (wrapping, error) {
	w := wrapping{key: make([]byte, keySize)}
	_, _ = rand.Read(w.key) // it never fails
	for _, p := range providers {
		s, err := newSlot(ctx, p, w.key)
		if err != nil {
			return wrapping{}, fmt.Errorf("%s %s: %w", p.Name(), p, err)
		}
		w.slots = append(w.slots, s)
	}
	return w, nil
}

func newSlot(ctx context.Context, p Provider, key []byte) (slot, error) {
	if a, ok := p.(Age); ok {
		if err := a.makeMissing(); err != nil {
			return slot{}, err
		}
	}
	wrapped, err := withTimeout(ctx, p, func(ctx context.Context) (string, error) { return p.wrap(ctx, key) })
	if err != nil {
		return slot{}, err
	}
	s := p.slot(wrapped, absolute)
	back, err := s.unwrap(ctx)
	if err == nil && !bytes.Equal(back, key) {
		err = errors.New("the provider unwrapped a different key than it wrapped: correct its settings")
	}
	return s, err
}

func (w wrapping) write(path string, data []byte) (err error) {
	if len(w.slots) > 0 {
		data, err = encode(path, data, w.key, w.slots)
	}
	if err == nil {
		err = durable.WriteFile(path, data, 0o600)
	}
	if err != nil {
		return fmt.Errorf("write %s: %w", path, err)
	}
	return nil
}
