package secretfile

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/edgereel/edgereel/internal/stall"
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

// withTimeout runs call with providerTimeout. It returns even if call ignores
// its context, for example while reading from a hung mount.
func withTimeout[T any](ctx context.Context, p Provider, call func(context.Context) (T, error)) (T, error) {
	ctx, cancel := context.WithTimeout(ctx, providerTimeout)
	defer cancel()
	value, err := stall.Call(ctx, p.String(), func() (T, error) { return call(ctx) })
	if err != nil && (ctx.Err() != nil || errors.Is(err, stall.ErrHangs)) {
		return value, fmt.Errorf("no response in time (%w): check that the provider is running and reachable from this host", cmp.Or(ctx.Err(), err))
	}
	return value, err
}
