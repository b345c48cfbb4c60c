package secretfile

import (
	"context"
	"fmt"
	"time"
)

// patience is how long a provider may take for an answer.
const patience = 5 * time.Second

// Provider keeps the key that data keys are wrapped with: an Age or a Transit.
type Provider interface {
	// Name is "age" or "transit".
	Name() string
	// String says where it is. That is no secret.
	String() string

	wrap(ctx context.Context, key []byte) (string, error)
	unwrap(ctx context.Context, wrapped string) ([]byte, error)
	// slot is its entry in a wrapped file, with every path put through place.
	slot(wrapped string, place func(string) string) slot
}

// inTime gives up on a call that takes too long, also on one that heeds no context, such
// as reading from a mount that hangs.
func inTime[T any](ctx context.Context, call func(context.Context) (T, error)) (T, error) {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	var value, none T
	done := make(chan error, 1)
	go func() {
		var err error
		value, err = call(ctx)
		done <- err
	}()
	select {
	case err := <-done:
		return value, err
	case <-ctx.Done():
		return none, fmt.Errorf("no answer in time (%w): see whether it runs and is reached from this host", ctx.Err())
	}
}
