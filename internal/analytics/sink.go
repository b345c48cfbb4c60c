// Package analytics copies the change feed into sinks. It keeps no state of its own: each
// sink stores its cursors atomically with its data, so the service can be killed at any
// time, and several instances can run at once.
package analytics

import (
	"context"
	"errors"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// ErrCursorMoved means that a sink's cursor is not where a batch begins, because another
// instance was faster or because the sink has lost data. The service then continues from
// the sink's cursor.
var ErrCursorMoved = errors.New("the sink's cursor has moved")

// Batch is a response of the feed, for one shard. It has events, a rewind, a gap, or only a
// new cursor and watermark.
type Batch struct {
	// From is the cursor before the batch.
	From *edgereelv1.Cursor
	*edgereelv1.FollowResponse
}

// Sink stores events. Calls for different shards are concurrent. After any error, the
// service waits and calls Cursor again.
type Sink interface {
	// Prepare is called with all shards of the cluster before any other method, and is
	// retried until it succeeds. A sink connects and migrates here and not in its
	// constructor, so that its outage delays no other sink. When a shard is added, Prepare is
	// called again while no other call runs.
	Prepare(ctx context.Context, shards []uint32) error
	// Cursor returns the stored cursor of a shard. If there is none, it returns a cursor
	// that has only the shard.
	Cursor(ctx context.Context, shard uint32) (*edgereelv1.Cursor, error)
	// Write stores the batch and its cursor atomically. If the stored cursor is not
	// batch.From, it stores nothing and returns ErrCursorMoved.
	Write(ctx context.Context, batch Batch) error
}

// Buffering is a Sink that collects batches before it stores them. Its Cursor method discards
// what it has collected for that shard.
type Buffering interface {
	// OldestBufferedMS returns the time of the first event that is not stored yet, or 0.
	OldestBufferedMS(shard uint32) int64
}

// Scoped is a Sink that remembers whose events it holds. Its cursors pass the events of all
// other operators, so a service with another selection would skip or mix events.
type Scoped interface {
	// ClaimScope stores scope unless the sink already has one, and returns the stored scope.
	ClaimScope(ctx context.Context, scope string) (string, error)
}
