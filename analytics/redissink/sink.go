// Package redissink appends the change feed to a Redis or Valkey stream.
package redissink

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/gomodule/redigo/redis"

	"github.com/edgereel/edgereel/analytics"
	"github.com/edgereel/edgereel/analytics/redisclient"
	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// Sink implements analytics.Sink, analytics.Starting and analytics.Capped.
type Sink struct {
	Client *redisclient.Client
	Stream string
	// MaxLength is the approximate number of entries that the stream keeps.
	MaxLength int64
}

// cursorsKey names the hash of cursors, which is in the same hash slot as the stream.
func (s *Sink) cursorsKey() string {
	if strings.Contains(s.Stream, "{") {
		return s.Stream + ":cursors"
	}
	return "{" + s.Stream + "}:cursors"
}

// Prepare implements analytics.Sink.
func (s *Sink) Prepare(ctx context.Context, _ []uint32) error {
	_, err := s.Client.Do(ctx, "PING")
	return err
}

// Capacity implements analytics.Capped.
func (s *Sink) Capacity() uint64 { return uint64(s.MaxLength) }

// ClaimScope implements analytics.Scoped. It reads first, because a full server refuses HSETNX.
func (s *Sink) ClaimScope(ctx context.Context, scope string) (string, error) {
	if stored, err := redis.String(s.Client.Do(ctx, "HGET", s.cursorsKey(), "scope")); !errors.Is(err, redis.ErrNil) {
		return stored, err
	}
	if claimed, err := redis.Bool(s.Client.Do(ctx, "HSETNX", s.cursorsKey(), "scope", scope)); claimed || err != nil {
		return scope, err
	}
	return redis.String(s.Client.Do(ctx, "HGET", s.cursorsKey(), "scope"))
}

// read returns a field of the hash, or "".
func (s *Sink) read(ctx context.Context, field string) (string, error) {
	values, err := redis.ByteSlices(s.Client.Do(ctx, "HMGET", s.cursorsKey(), "starts", field))
	if err != nil {
		return "", err
	} else if values[0] == nil {
		return "", analytics.ErrEmpty
	}
	return string(values[1]), nil
}

// Starts implements analytics.Starting.
func (s *Sink) Starts(ctx context.Context) ([]*edgereelv1.Cursor, error) {
	text, err := s.read(ctx, "starts")
	if err != nil {
		return nil, err
	}
	return analytics.ParseStarts(text)
}

// Cursor implements analytics.Sink.
func (s *Sink) Cursor(ctx context.Context, shard uint32) (*edgereelv1.Cursor, error) {
	text, err := s.read(ctx, strconv.Itoa(int(shard)))
	if err != nil {
		return nil, err
	} else if text == "" {
		return &edgereelv1.Cursor{Shard: shard}, nil
	}
	return api.ParseCursor(text)
}

// prologue begins every script. If the stream was evicted or deleted, it deletes the cursors too.
// A consumer may have created it again, but only a stream that never had an entry has the id 0-0.
const prologue = `
local stream, cursors = KEYS[1], KEYS[2]
local function never_written()
  if redis.call('EXISTS', stream) == 0 then return true end
  local info = redis.call('XINFO', 'STREAM', stream)
  for i = 1, #info, 2 do
    if info[i] == 'last-generated-id' then return info[i+1] == '0-0' end
  end
end
if redis.call('HEXISTS', cursors, 'filled') == 1 and redis.call('XLEN', stream) == 0 and never_written() then
  redis.call('DEL', cursors)
end
local filled = redis.call('HEXISTS', cursors, 'filled') == 1
local started = redis.call('HEXISTS', cursors, 'starts') == 1
if not filled and redis.call('XLEN', stream) > 0 then
  local fields = redis.call('XRANGE', stream, '-', '+', 'COUNT', 1)[1][2]
  if fields[5] ~= 'operator' or fields[7] ~= 'event' then
    return redis.error_reply('ERR the stream has entries from another program; choose another key')
  end
  redis.call('XTRIM', stream, 'MAXLEN', 0) -- its cursors were lost
end
`

var startStream = redis.NewScript(2, prologue+migrateCursors+`
if not started then
  redis.call('HSET', cursors, unpack(ARGV))
end
return 1
`)

// Start implements analytics.Starting.
func (s *Sink) Start(ctx context.Context, cursors []*edgereelv1.Cursor) error {
	args := []any{s.Stream, s.cursorsKey(), "starts", analytics.FormatStarts(cursors)}
	for _, c := range cursors {
		args = append(args, c.GetShard(), api.FormatCursor(c))
	}
	if _, err := s.Client.Run(ctx, startStream, args...); err != nil {
		return fmt.Errorf("start stream %s: %w", s.Stream, err)
	}
	return nil
}

// appendBatch compares the cursor, appends the events and stores the new cursor.
var appendBatch = redis.NewScript(2, prologue+`
local shard, beginning, from, to, max_length = unpack(ARGV, 1, 5)
if not started or (redis.call('HGET', cursors, shard) or beginning) ~= from then
  return 0
end
for i = 6, #ARGV, 4 do
  redis.call('XADD', stream, 'MAXLEN', '~', max_length, '*', 'id', ARGV[i], 'kind', ARGV[i+1], 'operator', ARGV[i+2], 'event', ARGV[i+3])
end
if #ARGV > 5 then
  redis.call('HSET', cursors, 'filled', 1)
end
redis.call('HSET', cursors, shard, to)
return 1
`)

// Write implements analytics.Sink.
func (s *Sink) Write(ctx context.Context, batch analytics.Batch) error {
	shard := batch.From.GetShard()
	args := []any{s.Stream, s.cursorsKey(), shard, api.FormatCursor(&edgereelv1.Cursor{Shard: shard}), api.FormatCursor(batch.From), api.FormatCursor(batch.GetCursor()), s.MaxLength}
	for _, e := range batch.Messages() {
		text, err := analytics.EventJSON(e)
		if err != nil {
			return err
		}
		args = append(args, e.GetId(), e.GetKind(), e.GetOperator(), []byte(text))
	}
	written, err := redis.Bool(s.Client.Run(ctx, appendBatch, args...))
	if err != nil && strings.Contains(err.Error(), "OOM ") {
		if err = s.trim(ctx); err == nil {
			written, err = redis.Bool(s.Client.Run(ctx, appendBatch, args...))
		}
	}
	if err != nil {
		return fmt.Errorf("append to stream %s: %w", s.Stream, err)
	} else if !written {
		return analytics.ErrCursorMoved
	}
	return nil
}

// trim drops the entries beyond MaxLength, which a full server does not let XADD do. It is not
// part of appendBatch, because the server ignores its memory limit once a script has written.
func (s *Sink) trim(ctx context.Context) error {
	for {
		if dropped, err := redis.Int64(s.Client.Do(ctx, "XTRIM", s.Stream, "MAXLEN", "~", s.MaxLength)); err != nil || dropped == 0 {
			return err
		}
	}
}
