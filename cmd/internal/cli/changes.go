package cli

import (
	"context"
	"io"
	"sync/atomic"

	"github.com/edgereel/edgereel/api"
	"github.com/edgereel/edgereel/client"
)

// A command can fail after it has changed something: a later call is rejected, a wait
// times out, or the result cannot be printed. Its error must then not report the
// effect not_applied. Each invocation therefore carries a "changed" boolean in its
// context. All code that makes a change sets it by calling noteChange.

const changedHint = "Some or all of the command may have taken effect."

type changedKey struct{}

// withChanged returns the context for one command invocation, and the boolean that
// noteChange sets.
func withChanged(ctx context.Context) (context.Context, *atomic.Bool) {
	changed := &atomic.Bool{}
	return context.WithValue(ctx, changedKey{}, changed), changed
}

// noteChange records that the command has changed something, or may have.
func noteChange(ctx context.Context) {
	if changed, ok := ctx.Value(changedKey{}).(*atomic.Bool); ok {
		changed.Store(true)
	}
}

// noteNoChange records that the command's writes succeeded without changing anything.
func noteNoChange(ctx context.Context) {
	if changed, ok := ctx.Value(changedKey{}).(*atomic.Bool); ok {
		changed.Store(false)
	}
}

// notingChanges configures a client to call noteChange for every write that succeeded or
// whose outcome is unknown.
func notingChanges(ctx context.Context, cfg client.Config) client.Config {
	cfg.Observe = func(call client.Call) {
		if api.AccessOf(call.Request) != api.Reads && (call.Err == nil || call.Err.Effect == client.Unknown) {
			noteChange(ctx)
		}
	}
	return cfg
}

// afterChange is a writer that calls noteChange on every write. Some commands print
// nothing until they have written their files, so their output shows that a change was
// made.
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
