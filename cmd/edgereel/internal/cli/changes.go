package cli

import (
	"context"
	"io"
	"sync/atomic"

	"github.com/edgereel/edgereel/api"
	"github.com/edgereel/edgereel/client"
)

// A verb can fail after it has changed something: a later call is refused, a wait runs
// out, or the result cannot be printed. Its error must not say not_applied then. So each
// command line has one flag in its context, and whatever makes a change sets it.

const changedHint = "All or part of the command has taken effect, or may have."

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

// afterChange is the output of work that prints only once it has written its files.
type afterChange struct {
	out  io.Writer
	note func()
}

func printsAfterChange(ctx context.Context, out io.Writer) io.Writer {
	return afterChange{out, func() { noteChange(ctx) }}
}

func (a afterChange) Write(text []byte) (int, error) {
	a.note()
	return a.out.Write(text)
}
