package keyfiles

import (
	"context"

	"github.com/edgereel/edgereel/wallet"
)

type fileKeysKey struct{}

// WithFileKeys sets the default number of keys in a file for the nodes that are started with ctx.
// Tests use it to make keys leave memory early in nodes that a command starts.
func WithFileKeys(ctx context.Context, keys uint32) context.Context {
	return context.WithValue(ctx, fileKeysKey{}, keys)
}

// DefaultFileKeys returns the number of [WithFileKeys], or else the maximum.
func DefaultFileKeys(ctx context.Context) uint32 {
	if keys, ok := ctx.Value(fileKeysKey{}).(uint32); ok {
		return keys
	}
	return wallet.MaxKeyFileKeys
}
