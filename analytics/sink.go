// Package analytics copies the change feed into sinks. It keeps no state of its own: each
// sink stores its cursors atomically with its data, so the service can be killed at any
// time, and several instances can run at once.
package analytics

import (
	"context"
	"errors"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// ErrCursorMoved means that a sink's cursor is not where a batch begins, because another
// instance was faster or because the sink has lost data. The service then continues from
// the sink's cursor.
var ErrCursorMoved = errors.New("the sink's cursor has moved")

// ErrEmpty means that a [Starting] sink has no starting points, because it is new or has lost its data.
var ErrEmpty = errors.New("the sink is empty")

// Batch is a response of the feed, for one shard. It has events, a rewind, a gap, balances, or
// only a new cursor and watermark.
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

// Starting is a Sink that can begin in the middle of the ledger. It stores where all shards
// start before it stores any event. A shard without a starting point, such as one that is added
// later, starts at its beginning. While the sink is empty, Cursor returns ErrEmpty.
type Starting interface {
	// Starts returns the starting points, or ErrEmpty.
	Starts(ctx context.Context) ([]*edgereelv1.Cursor, error)
	// Start stores the starting points atomically, unless the sink is no longer empty.
	Start(ctx context.Context, cursors []*edgereelv1.Cursor) error
}

// Capped is a Starting sink that drops its oldest events, so that an empty one needs only the newest.
type Capped interface {
	// Capacity returns how many events of all shards the sink keeps.
	Capacity() uint64
}

// Accounting is a Sink that keeps balances. If it starts after pruned history, it needs those of the ledger.
type Accounting interface {
	// NeedsBalances reports whether the feed must send a shard's balances. Only a batch with a gap,
	// a rewind or balances changes that.
	NeedsBalances(ctx context.Context, shard uint32) (bool, error)
}

// Restating is a Sink that keeps what the feed says about restores. It lacks that for an epoch whose
// beginning an earlier release has copied or served. These methods run concurrently with the others.
type Restating interface {
	// UnreadRestores returns the cursor before each such epoch.
	UnreadRestores(ctx context.Context, shard uint32) ([]*edgereelv1.Cursor, error)
	// WriteRestores stores only a response's lost intervals and voided payments. It can be repeated.
	WriteRestores(ctx context.Context, res *edgereelv1.FollowResponse) error
}

// Reporting is a Sink whose cursor does not tell all about what it has stored.
type Reporting interface {
	// Condition describes a shard as of the last call of Cursor or Write. It does no I/O.
	Condition(shard uint32) Condition
}

// Condition is what a [Reporting] sink knows about a shard. All instances report the same counts.
type Condition struct {
	// Failure describes a problem that Write does not return, such as that of another instance.
	Failure string
	// Replays counts the commands that have moved the cursor, and SkippedSeqs the sequences
	// that they have moved it past.
	Replays, SkippedSeqs uint64
	// DeadLetters is the number of events before the cursor that are still undelivered.
	DeadLetters uint64
	// MaxLag is the lag beyond which the sink counts as behind, or 0 if it has no limit.
	MaxLag time.Duration
}
