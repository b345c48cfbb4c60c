package secretfile

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
)

// ErrLocked means that a wrapped file is there, and none of its providers unwraps it.
var ErrLocked = errors.New("no provider unwraps")

// unwrapped has the data keys that this process has got, by slot.id. With them a running
// node reads and replaces its files while every provider is down. It holds the secrets
// themselves in memory anyway, and a data key is added only when somebody wraps anew.
var unwrapped sync.Map

func (s slot) id() string { return fmt.Sprintf("%#v %s", s.provider(), s.DataKey) }

// dataKey asks all providers at once, and takes the first key that fits.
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
	// As text: who took a missing token file for a missing key would make a new key.
	return nil, Use{}, fmt.Errorf("%w %s: %s", ErrLocked, e.path, strings.Join(reasons, "; "))
}

// ask has the provider of a slot unwrap the data key now, and tries that on the file.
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
	return inTime(ctx, func(ctx context.Context) ([]byte, error) { return s.provider().unwrap(ctx, s.DataKey) })
}
