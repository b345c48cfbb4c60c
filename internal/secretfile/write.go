package secretfile

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"os"

	"github.com/edgereel/edgereel/internal/durable"
)

// Write replaces the file at path whole or not at all, for its owner alone, and returns when
// that is durable. It is wrapped for the same providers as the file like, which may be path
// itself, and plain where like is plain or missing. The folder must exist.
//
// It takes over the data key of like: so one provider is enough to write what all can read.
func Write(path string, data []byte, like string) error {
	defer lockFolder(path)()
	w, err := wrappingOf(like)
	if err != nil {
		return fmt.Errorf("%s is not written: %w", path, err)
	}
	return w.write(path, data)
}

// WriteWrapped is Write for a file that the age identity in identityFile wraps, which is
// made if it is missing. Like path, a relative identityFile starts at the working folder.
func WriteWrapped(path string, data []byte, identityFile string) error {
	defer lockFolder(path)()
	w, err := newWrapping(context.Background(), []Provider{Age{Identity: identityFile}})
	if err != nil {
		return fmt.Errorf("%s is not written: %w", path, err)
	}
	return w.write(path, data)
}

// wrapping is a data key with its providers. Without any it writes plain files.
type wrapping struct {
	key   []byte
	slots []slot
}

func wrappingOf(path string) (wrapping, error) {
	e, err := load(path)
	if e == nil {
		return wrapping{}, err
	}
	key, _, err := e.dataKey()
	return wrapping{key, e.Slots}, err
}

// load gives nil for a file that is plain or missing. A plain one may have any mode, since
// nothing is taken from it; a wrapped one says where a token goes.
func load(path string) (*envelope, error) {
	text, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) || err == nil && !isWrapped(text) {
		return nil, nil
	}
	if text, err = readPrivate(path); err != nil {
		return nil, err
	}
	return decode(path, text)
}

// newWrapping makes a data key that each provider has wrapped, and unwrapped again.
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
	wrapped, err := inTime(ctx, func(ctx context.Context) (string, error) { return p.wrap(ctx, key) })
	if err != nil {
		return slot{}, err
	}
	s := p.slot(wrapped, absolute)
	back, err := s.unwrap(ctx)
	if err == nil && !bytes.Equal(back, key) {
		err = errors.New("it does not give back what it wrapped: correct its settings")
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
