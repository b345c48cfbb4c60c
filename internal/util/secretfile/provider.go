package secretfile

import (
	"context"
	"fmt"
	"time"
)

// providerTimeout limits one call to a provider.
const providerTimeout = 5 * time.Second

// Provider holds a key-encryption key that wraps data keys. Age and Transit implement
// it.
type Provider interface {
	// Name is "age" or "transit".
	Name() string
	// String returns the provider's path or URL, which is not secret.
	String() string

	wrap(ctx context.Context, key []byte) (string, error)
	unwrap(ctx context.Context, wrapped string) ([]byte, error)
	// slot returns the provider's entry for a wrapped file, with place applied to
	// every path.
	slot(wrapped string, place func(string) string) slot
}

// withTimeout runs call with providerTimeout. It returns on time even if call ignores
// its context, for example while reading from a hung mount.
func withTimeout[T any](ctx context.Context, call func(context.Context) (T, error)) (T, error) {
	ctx, cancel := context.WithTimeout(ctx, providerTimeout)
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
		return none, fmt.Errorf("no response in time (%w): check that the provider is running and reachable from this host", ctx.Err())
	}
}
