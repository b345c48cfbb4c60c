package webhook

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/internal/util/objectstore"
)

// state is the stored progress of one webhook in one shard.
type state struct {
	Cursor string `json:"cursor"`
	// Replay identifies the last replay request that the cursor takes into account.
	Replay string `json:"replay,omitempty"`
	// Owner is the instance that delivers until LeaseEnd. The lease only avoids duplicates,
	// so it need not be exclusive.
	Owner    string    `json:"owner,omitempty"`
	LeaseEnd time.Time `json:"lease_end,omitzero"`
}

func stateName(webhook string, shard uint32) string {
	return fmt.Sprintf("webhooks/%s/%d.json", webhook, shard)
}

// replayName is a separate object, so that a running instance cannot overwrite the request.
func replayName(webhook string, shard uint32) string {
	return fmt.Sprintf("webhooks/%s/%d.replay.json", webhook, shard)
}

// loadState returns the progress, or the position of a replay that has not begun yet.
func loadState(ctx context.Context, store objectstore.Store, webhook string, shard uint32) (state, error) {
	current, replay := state{Cursor: api.FormatCursor(&edgereelv1.Cursor{Shard: shard})}, state{}
	for name, into := range map[string]*state{stateName(webhook, shard): &current, replayName(webhook, shard): &replay} {
		text, err := objectstore.ReadAll(ctx, store, name)
		if err == nil {
			err = json.Unmarshal(text, into)
		}
		if err != nil && !errors.Is(err, objectstore.ErrNotFound) {
			return state{}, fmt.Errorf("read %s: %w", name, err)
		}
	}
	if replay.Replay != "" && replay.Replay != current.Replay {
		current.Cursor, current.Replay = replay.Cursor, replay.Replay
	}
	return current, nil
}

func (s state) save(ctx context.Context, store objectstore.Store, name string) error {
	text, err := json.Marshal(s)
	if err != nil {
		return err
	}
	return store.Put(ctx, name, bytes.NewReader(text))
}

// ClaimScope implements analytics.Scoped.
func (s *Sink) ClaimScope(ctx context.Context, scope string) (string, error) {
	name := "webhooks/" + s.cfg.Name + "/scope"
	stored, err := objectstore.ReadAll(ctx, s.store, name)
	if errors.Is(err, objectstore.ErrNotFound) {
		return scope, s.store.Put(ctx, name, strings.NewReader(scope))
	}
	return string(stored), err
}

// Replay makes a webhook continue after a cursor. The service may be running.
func Replay(ctx context.Context, store objectstore.Store, webhook string, after *edgereelv1.Cursor) error {
	shard := after.GetShard()
	if _, err := store.Stat(ctx, stateName(webhook, shard)); errors.Is(err, objectstore.ErrNotFound) {
		return fmt.Errorf("webhook %s has never followed shard %d; check the cursor and webhook_state", webhook, shard)
	} else if err != nil {
		return err
	}
	if after.GetSeq() == 0 {
		after = &edgereelv1.Cursor{Shard: shard, Seq: 1} // from_head would apply to 0, and the first record has no event
	}
	return state{Cursor: api.FormatCursor(after), Replay: rand.Text()}.save(ctx, store, replayName(webhook, shard))
}
