package secretfile

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
)

// ErrLocked means that a wrapped file exists but none of its providers can unwrap it.
var ErrLocked = errors.New("no provider unwraps")

// unwrapped caches data keys by slot.id, so that a running node can read and replace
// its files while all providers are down. The process holds the decrypted secrets in
// memory anyway, and the cache grows only when files are rewrapped.
var unwrapped sync.Map

func (s slot) id() string { return fmt.Sprintf("%#v %s", s.provider(), s.DataKey) }

// dataKey returns the cached data key, or asks all providers concurrently and returns
// the first key that decrypts the file.
func (e *envelope) dataKey() ([]byte, Use, error) {
	for _, s := range e.Slots {
		known, _ := unwrapped.Load(s.id())
		if key, ok := known.([]byte); ok {
			return key, Use{Path: e.path, Provider: s.provider().Name(), Remembered: true}, nil
		}
	}
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	type answer struct {
		key      []byte
		provider string
	}
	answers, failures := make(chan answer, len(e.Slots)), make(chan string, len(e.Slots))
	for _, s := range e.Slots {
		go func() {
			if key, err := e.ask(ctx, s); err != nil {
				failures <- fmt.Sprintf("%s %s: %v", s.provider().Name(), s.provider(), err)
			} else {
				answers <- answer{key, s.provider().Name()}
			}
		}()
	}
	var reasons []string
	for range e.Slots {
		select {
		case a := <-answers:
			return a.key, Use{Path: e.path, Provider: a.provider}, nil
		case reason := <-failures:
			reasons = append(reasons, reason)
		}
	}
	slices.Sort(reasons)
	// Include the providers' errors as text, not with %w. Otherwise a provider's
	// missing token file would match fs.ErrNotExist, and a caller could conclude that
	// the key is missing and generate a new one.
	return nil, Use{}, fmt.Errorf("%w %s: %s", ErrLocked, e.path, strings.Join(reasons, "; "))
}

// ask unwraps the data key with a slot's provider, verifies it against the file and
// caches it.
func (e *envelope) ask(ctx context.Context, s slot) ([]byte, error) {
	key, err := s.unwrap(ctx)
	if err == nil {
		_, err = e.open(key)
	}
	if err != nil {
		return nil, err
	}
	unwrapped.Store(s.id(), key)
	return key, nil
}

func (s slot) unwrap(ctx context.Context) ([]byte, error) {
	return withTimeout(ctx, s.provider(), func(ctx context.Context) ([]byte, error) { return s.provider().unwrap(ctx, s.DataKey) })
}
