// Package parquetsink writes the change feed to Parquet files in an object store.
//
// A file is named after its first event, holds the cursor after its last event, and is
// created only if its name is free. The files of a shard therefore form a chain without
// overlaps: a writer that finds the name taken continues after that file. The bookmark under
// cursors/ only saves walking the chain from its start, and may be out of date.
//
// Once a shard has passed a date, it records that in its [progress], which ends the chain for
// that date, and merges the date's files. When all shards have done so, the date gets a marker.
// The marker is deleted before the date's files change again.
package parquetsink

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/edgereel/edgereel/analytics"
	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/storage/objectstore"
)

// fullRows is the size at which a file is written early. It bounds the memory of a shard.
const fullRows = 200_000

// formatName holds 1 if v0.3.0 began the directory, whose readers expect files to stay, and otherwise 2.
const formatName = "cursors/format"

// Sink implements analytics.Sink, analytics.Buffering and analytics.Reporting.
type Sink struct {
	// Compact overrides whether the files of past dates are merged. Set it before Prepare.
	Compact *bool

	store         objectstore.Exclusive
	flushInterval time.Duration
	// Only Prepare modifies compacts and shards. Each shard's state belongs to its goroutine.
	compacts bool
	shards   map[uint32]*shardState
	// merging lets one shard merge at a time, which bounds the memory. The shard that holds
	// marking owns the markers and marked, which is when they were last written.
	merging, marking chan struct{}
	marked           time.Time
}

type shardState struct {
	id uint32
	// bookmark is the last bookmark that this instance has read or written.
	bookmark string
	draft    *draft
	// firstHeadSeq is the head when the stream began. Until then, rows of a lost epoch may remain.
	firstHeadSeq uint64
	leftover     leftover
	upkeep
}

// New returns a sink that collects events for at most flushInterval.
func New(store objectstore.Exclusive, flushInterval time.Duration) *Sink {
	return &Sink{store: store, flushInterval: flushInterval, merging: make(chan struct{}, 1), marking: make(chan struct{}, 1)}
}

// Prepare checks that the store refuses to create an object twice.
func (s *Sink) Prepare(ctx context.Context, shards []uint32) error {
	s.shards = map[uint32]*shardState{}
	for _, id := range shards {
		s.shards[id] = &shardState{id: id}
	}
	for range 2 {
		if err := s.store.Create(ctx, formatName, []byte("2\n")); errors.Is(err, objectstore.ErrExists) {
			format, err := objectstore.ReadAll(ctx, s.store, formatName)
			s.compacts = *cmp.Or(s.Compact, new(string(format) != "1\n"))
			return err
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

// checkBookmark returns ErrCursorMoved if another instance is ahead, or if the store has lost data.
func (s *Sink) checkBookmark(ctx context.Context, st *shardState) error {
	bookmark, err := s.readBookmark(ctx, st.id)
	if err == nil && bookmark != st.bookmark {
		return analytics.ErrCursorMoved
	}
	return err
}

// Cursor implements analytics.Sink.
func (s *Sink) Cursor(ctx context.Context, shard uint32) (*edgereelv1.Cursor, error) {
	bookmark, err := s.readBookmark(ctx, shard)
	if err != nil {
		return nil, err
	}
	st := s.shards[shard]
	st.bookmark, st.draft, st.firstHeadSeq, st.leftover = bookmark, nil, 0, leftover{}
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
	st.firstHeadSeq = cmp.Or(st.firstHeadSeq, batch.GetHeadSeq())
	if batch.GetRewind() != nil {
		if st.draft != nil {
			return analytics.ErrCursorMoved // the draft may have void rows
		}
		if st.firstHeadSeq = batch.GetHeadSeq(); batch.GetWatermarkMs() != 0 {
			if err := s.reopen(ctx, st.id, dateOf(batch.GetWatermarkMs())); err != nil {
				return err
			}
		}
	}
	// Rows are voided when an epoch begins, and not by a rewind. The feed sends no rewind
	// for a file that is beyond the bookmark.
	for i, epoch := range epochs {
		if i > 0 && epoch.GetFirstSeq() > batch.From.GetSeq() {
			if err := s.voidLost(ctx, st, epochs[:i+1]); err != nil {
				return fmt.Errorf("void the events that epoch %d has lost: %w", epoch.GetEpoch(), err)
			}
		}
	}
	if batch.GetGap() != nil {
		return s.noteGap(ctx, st, batch)
	}
	if err := s.collect(ctx, st, batch); err != nil {
		return err
	}
	if st.draft != nil && s.isDue(st.draft, batch) {
		if err := s.flush(ctx, st, epochs); err != nil {
			return err
		}
	}
	return s.maintain(ctx, st, batch)
}

func (s *Sink) isDue(d *draft, batch analytics.Batch) bool {
	atHead := batch.GetCursor().GetSeq() >= batch.GetHeadSeq()
	return d.rows >= fullRows || time.Since(d.begun) >= s.flushInterval || batch.GetWatermarkMs()/dayMS > d.first.TimeMS/dayMS ||
		atHead && time.Since(time.UnixMilli(d.first.TimeMS)) >= s.flushInterval
}

// admit prepares the store for a file that begins with a row. If that row is stored already, its
// file may have been merged, so a free name would prove nothing.
func (s *Sink) admit(ctx context.Context, st *shardState, first *row, epochs []*edgereelv1.EpochStart) error {
	if err := s.checkBookmark(ctx, st); err != nil {
		return err
	}
	p, err := s.loadProgress(ctx, st.id)
	if err != nil {
		return err
	}
	if covers(p.cursor(), uint64(first.Seq), epochs) {
		return cmp.Or(s.writeBookmark(ctx, st, p.Cursor), analytics.ErrCursorMoved)
	}
	return s.reopen(ctx, st.id, dateOf(first.TimeMS))
}

// collect adds the batch's events to the draft. It starts a new file for each date and epoch.
func (s *Sink) collect(ctx context.Context, st *shardState, batch analytics.Batch) (err error) {
	rows := make([]row, len(batch.GetEvents()))
	for i, e := range batch.GetEvents() {
		rows[i] = rowOf(e)
	}
	for len(rows) > 0 && err == nil {
		if st.draft == nil {
			if err := s.admit(ctx, st, &rows[0], batch.GetCursor().GetEpochs()); err != nil {
				return err
			}
			if n, err := s.skipLeftover(ctx, st, rows, batch.GetCursor()); err != nil {
				return err
			} else if n > 0 {
				rows = rows[n:]
				continue
			}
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
	ctx, cancel := context.WithTimeout(ctx, writeTimeout)
	defer cancel()
	if err == nil {
		err = s.admit(ctx, st, &d.first, epochs)
	}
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
	if err := s.checkBookmark(ctx, st); err != nil {
		return err
	}
	_, cursor, err := s.readFile(ctx, name)
	if err != nil {
		return err
	}
	return s.writeBookmark(ctx, st, api.FormatCursor(cursor))
}
