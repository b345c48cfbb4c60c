// Package parquetsink writes the change feed to Parquet files in an object store.
//
// A file is named after its first event, holds the cursor after its last event, and is
// created only if its name is free. The files of a shard therefore form a chain without
// overlaps: a writer that finds the name taken continues after that file. The bookmark under
// cursors/ only saves walking the chain from its start, and may be out of date.
package parquetsink

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/internal/analytics"
	"github.com/edgereel/edgereel/internal/util/objectstore"
)

// fullRows is the size at which a file is written early. It bounds the memory of a shard.
const fullRows = 200_000

// Sink implements analytics.Sink and analytics.Buffering.
type Sink struct {
	store         objectstore.Exclusive
	flushInterval time.Duration
	// shards is not modified after Prepare. Each value belongs to its shard's goroutine.
	shards map[uint32]*shardState
}

type shardState struct {
	id uint32
	// bookmark is the last bookmark that this instance has read or written.
	bookmark string
	draft    *draft
}

// New returns a sink that collects events for at most flushInterval.
func New(store objectstore.Exclusive, flushInterval time.Duration) *Sink {
	return &Sink{store: store, flushInterval: flushInterval, shards: map[uint32]*shardState{}}
}

// Prepare checks that the store refuses to create an object twice.
func (s *Sink) Prepare(ctx context.Context, shards []uint32) error {
	for _, id := range shards {
		s.shards[id] = &shardState{id: id}
	}
	for range 2 {
		if err := s.store.Create(ctx, "cursors/format", []byte("1\n")); errors.Is(err, objectstore.ErrExists) {
			return nil
		} else if err != nil {
			return err
		}
	}
	return fmt.Errorf("%s ignores If-None-Match, so events could be stored twice; use a server with conditional writes", s.store)
}

// ClaimScope implements analytics.Scoped.
func (s *Sink) ClaimScope(ctx context.Context, scope string) (string, error) {
	const name = "cursors/scope"
	if err := s.store.Create(ctx, name, []byte(scope)); !errors.Is(err, objectstore.ErrExists) {
		return scope, err
	}
	stored, err := objectstore.ReadAll(ctx, s.store, name)
	return string(stored), err
}

func bookmarkName(shard uint32) string { return fmt.Sprintf("cursors/%d", shard) }

func (s *Sink) readBookmark(ctx context.Context, shard uint32) (string, error) {
	text, err := objectstore.ReadAll(ctx, s.store, bookmarkName(shard))
	if errors.Is(err, objectstore.ErrNotFound) {
		return api.FormatCursor(&edgereelv1.Cursor{Shard: shard}), nil
	}
	return string(text), err
}

func (s *Sink) writeBookmark(ctx context.Context, st *shardState, cursor string) error {
	st.bookmark = cursor
	return s.store.Put(ctx, bookmarkName(st.id), strings.NewReader(cursor))
}

// Cursor implements analytics.Sink.
func (s *Sink) Cursor(ctx context.Context, shard uint32) (*edgereelv1.Cursor, error) {
	bookmark, err := s.readBookmark(ctx, shard)
	if err != nil {
		return nil, err
	}
	*s.shards[shard] = shardState{id: shard, bookmark: bookmark}
	return api.ParseCursor(bookmark)
}

// OldestBufferedMS implements analytics.Buffering.
func (s *Sink) OldestBufferedMS(shard uint32) int64 {
	if d := s.shards[shard].draft; d != nil {
		return d.first.TimeMS
	}
	return 0
}

// Write implements analytics.Sink.
func (s *Sink) Write(ctx context.Context, batch analytics.Batch) error {
	st, epochs := s.shards[batch.From.GetShard()], batch.GetCursor().GetEpochs()
	if batch.GetRewind() != nil && st.draft != nil {
		return analytics.ErrCursorMoved // the draft may have void rows
	}
	// Rows are voided when an epoch begins, and not by a rewind. The feed sends no rewind
	// for a file that is beyond the bookmark.
	for i, epoch := range epochs {
		if i > 0 && epoch.GetFirstSeq() > batch.From.GetSeq() {
			if err := s.voidLost(ctx, st.id, epochs[:i+1]); err != nil {
				return fmt.Errorf("void the events that epoch %d has lost: %w", epoch.GetEpoch(), err)
			}
		}
	}
	if gap := batch.GetGap(); gap != nil {
		note := fmt.Appendf(nil, `{"shard":%d,"from_seq":%d,"to_seq":%d}`+"\n", st.id, gap.GetFromSeq(), gap.GetToSeq())
		return s.store.Put(ctx, fmt.Sprintf("gaps/%d-%016d.json", st.id, gap.GetToSeq()), bytes.NewReader(note))
	}
	if err := s.collect(ctx, st, batch); err != nil || st.draft == nil {
		return err
	}
	d, atHead := st.draft, batch.GetCursor().GetSeq() >= batch.GetHeadSeq()
	if d.rows >= fullRows || time.Since(d.begun) >= s.flushInterval || atHead && time.Since(time.UnixMilli(d.first.TimeMS)) >= s.flushInterval {
		return s.flush(ctx, st, epochs)
	}
	return nil
}

// collect adds the batch's events to the draft. It starts a new file for each date and epoch.
func (s *Sink) collect(ctx context.Context, st *shardState, batch analytics.Batch) (err error) {
	rows := make([]row, len(batch.GetEvents()))
	for i, e := range batch.GetEvents() {
		rows[i] = rowOf(e)
	}
	for len(rows) > 0 && err == nil {
		if st.draft == nil {
			st.draft = newDraft(rows[0])
		}
		if n := st.draft.fitting(rows); n > 0 {
			err, rows = st.draft.add(rows[:n]), rows[n:]
		} else {
			err = s.flush(ctx, st, batch.GetCursor().GetEpochs())
		}
	}
	return err
}

func (s *Sink) flush(ctx context.Context, st *shardState, epochs []*edgereelv1.EpochStart) error {
	d := st.draft
	st.draft = nil
	cursor, err := d.finish(epochs)
	if err == nil {
		err = s.store.Create(ctx, eventsDir+d.name(), d.data.Bytes())
	}
	if errors.Is(err, objectstore.ErrExists) {
		if err = s.skipFile(ctx, st, eventsDir+d.name()); err == nil {
			return analytics.ErrCursorMoved
		}
	}
	if err != nil {
		return err
	}
	return s.writeBookmark(ctx, st, cursor)
}

// skipFile moves the bookmark past a file, unless another instance has moved it already.
func (s *Sink) skipFile(ctx context.Context, st *shardState, name string) error {
	if bookmark, err := s.readBookmark(ctx, st.id); err != nil || bookmark != st.bookmark {
		return err
	}
	_, cursor, err := s.readFile(ctx, name)
	if err != nil {
		return err
	}
	return s.writeBookmark(ctx, st, api.FormatCursor(cursor))
}
