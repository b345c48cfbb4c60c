package webhook

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/edgereel/edgereel/analytics"
	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/storage/objectstore"
)

// files holds the objects of one webhook, under webhooks/NAME/:
//
//	SHARD.json         the state, written by the instance that delivers
//	SHARD.replay.json  the last replay request
//	control.json       whether the webhook is disabled, and a revision that every command changes
//	dead/SHARD/        the dead letters
//	log/SHARD.json     the delivery log
//	requests/SHARD/    the requests to send or discard dead letters
//	scope, starts      whose events the webhook gets, and where the shards start
//
// Commands write objects of their own, so that a running instance cannot overwrite them.
type files struct {
	store objectstore.Store
	dir   string
}

func filesOf(store objectstore.Store, webhook string) files {
	return files{store, "webhooks/" + webhook + "/"}
}

func stateName(shard uint32) string  { return fmt.Sprintf("%d.json", shard) }
func replayName(shard uint32) string { return fmt.Sprintf("%d.replay.json", shard) }

// load leaves value unchanged if the object does not exist.
func (f files) load(ctx context.Context, name string, value any) error {
	text, err := objectstore.ReadAll(ctx, f.store, f.dir+name)
	if err == nil {
		err = json.Unmarshal(text, value)
	}
	if err != nil && !errors.Is(err, objectstore.ErrNotFound) {
		return fmt.Errorf("read %s: %w", f.dir+name, err)
	}
	return nil
}

func (f files) save(ctx context.Context, name string, value any) error {
	text, err := json.Marshal(value)
	if err != nil {
		return err
	}
	return f.store.Put(ctx, f.dir+name, bytes.NewReader(text))
}

func (f files) list(ctx context.Context, prefix string) (names []string, _ error) {
	for object, err := range f.store.List(ctx, f.dir+prefix, "") {
		if err != nil {
			return nil, err
		}
		names = append(names, strings.TrimPrefix(object.Name, f.dir))
	}
	return names, nil
}

// shards returns the shards that have a state, in no particular order.
func (f files) shards(ctx context.Context) (shards []uint32, _ error) {
	for object, err := range f.store.List(ctx, f.dir, "") {
		if err != nil {
			return nil, err
		}
		name := strings.TrimPrefix(object.Name, f.dir)
		if name > ":" {
			break // the names that begin with a digit come first
		}
		if shard, err := strconv.ParseUint(strings.TrimSuffix(name, ".json"), 10, 32); err == nil {
			shards = append(shards, uint32(shard))
		}
	}
	return shards, nil
}

// state is the stored progress of one webhook in one shard.
type state struct {
	Cursor string `json:"cursor"`
	// Replay identifies the last replay request that the cursor takes into account.
	Replay string `json:"replay,omitempty"`
	// Owner is the instance that delivers until LeaseEnd. The lease only avoids duplicates,
	// so it need not be exclusive.
	Owner    string    `json:"owner,omitempty"`
	LeaseEnd time.Time `json:"lease_end,omitzero"`
	// PendingMS is the time of the oldest event that the receiver may lack, or 0 if it has all.
	PendingMS int64 `json:"pending_ms,omitempty"`
	// Failing is the delivery for which the later events wait.
	Failing delivery `json:"failing,omitzero"`
	// Announcement is a rewind or a new epoch that the cursor has passed, but the receiver has not accepted yet.
	Announcement delivery `json:"announcement,omitzero"`
	// RetryAfter is when the receiver wants the next request at the earliest.
	RetryAfter time.Time `json:"retry_after,omitzero"`
	// Revision is the last revision of the control object that has been seen.
	Revision    string `json:"revision,omitempty"`
	Replays     uint64 `json:"replays,omitempty"`
	SkippedSeqs uint64 `json:"skipped_seqs,omitempty"`
	DeadLetters uint64 `json:"dead_letters,omitempty"`
}

// seqOf returns the sequence of a cursor's text, or 0 if it is invalid.
func seqOf(cursor string) uint64 {
	c, _ := api.ParseCursor(cursor)
	return c.GetSeq()
}

// state returns the progress, or the position of a replay that has not begun yet.
func (f files) state(ctx context.Context, shard uint32) (current state, _ error) {
	var replay state
	if err := errors.Join(f.load(ctx, stateName(shard), &current), f.load(ctx, replayName(shard), &replay)); err != nil {
		return state{}, err
	}
	if current.Replay == "" && seqOf(current.Cursor) == 0 {
		starts, err := f.starts(ctx)
		if err != nil {
			return state{}, err
		}
		current.Cursor = api.FormatCursor(analytics.StartOf(starts, shard))
	}
	if replay.Replay != "" && replay.Replay != current.Replay {
		from, to := seqOf(current.Cursor), seqOf(replay.Cursor)
		current.Replays, current.SkippedSeqs = current.Replays+1, current.SkippedSeqs+to-min(from, to)
		current.Cursor, current.Replay, current.Failing = replay.Cursor, replay.Replay, delivery{}
	}
	return current, nil
}

func (f files) starts(ctx context.Context) ([]*edgereelv1.Cursor, error) {
	text, err := objectstore.ReadAll(ctx, f.store, f.dir+"starts")
	if errors.Is(err, objectstore.ErrNotFound) {
		return nil, analytics.ErrEmpty
	} else if err != nil {
		return nil, err
	}
	return analytics.ParseStarts(string(text))
}

// Starts implements analytics.Starting.
func (s *Sink) Starts(ctx context.Context) ([]*edgereelv1.Cursor, error) {
	starts, err := s.files.starts(ctx)
	if errors.Is(err, analytics.ErrEmpty) {
		return nil, s.migrateCursors(ctx)
	}
	return starts, err
}

// Start implements analytics.Starting. If two instances start at the same moment, either one's
// heads will do, so the store needs no conditional writes.
func (s *Sink) Start(ctx context.Context, cursors []*edgereelv1.Cursor) error {
	if _, err := s.files.starts(ctx); !errors.Is(err, analytics.ErrEmpty) {
		return err
	}
	return s.files.store.Put(ctx, s.files.dir+"starts", strings.NewReader(analytics.FormatStarts(cursors)))
}

// ClaimScope implements analytics.Scoped.
func (s *Sink) ClaimScope(ctx context.Context, scope string) (string, error) {
	stored, err := objectstore.ReadAll(ctx, s.files.store, s.files.dir+"scope")
	if errors.Is(err, objectstore.ErrNotFound) {
		return scope, s.files.store.Put(ctx, s.files.dir+"scope", strings.NewReader(scope))
	}
	return string(stored), err
}
