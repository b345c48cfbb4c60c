package cli

import (
	"context"
	"sync/atomic"

	"github.com/edgereel/edgereel/api"
	"github.com/edgereel/edgereel/client"
)

// A verb can fail after it has changed something: a wait runs out, or the result
// cannot be printed. Its error must not say not_applied then. So each command line
// has one flag in its context, and whatever makes a change sets it.

type changedKey struct{}

// withChanged gives the context of one command line, and its flag.
func withChanged(ctx context.Context) (context.Context, *atomic.Bool) {
	changed := &atomic.Bool{}
	return context.WithValue(ctx, changedKey{}, changed), changed
}

// noteChange says that the command line has changed something, or may have.
func noteChange(ctx context.Context) {
	if changed, ok := ctx.Value(changedKey{}).(*atomic.Bool); ok {
		changed.Store(true)
	}
}

// newClient makes a client that notes the changes of its calls.
func newClient(ctx context.Context, cfg client.Config) (*client.Client, error) {
	cfg.Observe = func(call client.Call) {
		if api.AccessOf(call.Request) != api.Reads && (call.Err == nil || call.Err.Effect == client.Unknown) {
			noteChange(ctx)
		}
	}
	return client.New(ctx, cfg)
}
