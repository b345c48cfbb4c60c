// Package redissink appends the change feed to a Redis or Valkey stream.
package redissink

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/redis/go-redis/v9"
	"github.com/redis/go-redis/v9/logging"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/internal/analytics"
)

// The library would print failures to standard error, which the service already logs.
func init() { logging.Disable() }

// Sink implements analytics.Sink.
type Sink struct {
	Client *redis.Client
	Stream string
	// MaxLength is the approximate number of entries that the stream keeps.
	MaxLength int64
}

// Connect returns a client for a redis:// or rediss:// URL. It does not contact the server.
func Connect(url string) (*redis.Client, error) {
	options, err := redis.ParseURL(url)
	if err != nil { // the error may quote the password
		return nil, errors.New("it must have the form redis://[USER:PASSWORD@]HOST:PORT[/DATABASE], or rediss:// for TLS")
	}
	options.ContextTimeoutEnabled = true
	return redis.NewClient(options), nil
}

// cursorsKey names the hash of cursors, which is in the same hash slot as the stream.
func (s *Sink) cursorsKey() string {
	if strings.Contains(s.Stream, "{") {
		return s.Stream + ":cursors"
	}
	return "{" + s.Stream + "}:cursors"
}

// Prepare implements analytics.Sink.
func (s *Sink) Prepare(ctx context.Context, _ []uint32) error { return s.Client.Ping(ctx).Err() }

// ClaimScope implements analytics.Scoped.
func (s *Sink) ClaimScope(ctx context.Context, scope string) (string, error) {
	if claimed, err := s.Client.HSetNX(ctx, s.cursorsKey(), "scope", scope).Result(); claimed || err != nil {
		return scope, err
	}
	return s.Client.HGet(ctx, s.cursorsKey(), "scope").Result()
}

// Cursor implements analytics.Sink.
func (s *Sink) Cursor(ctx context.Context, shard uint32) (*edgereelv1.Cursor, error) {
	text, err := s.Client.HGet(ctx, s.cursorsKey(), strconv.Itoa(int(shard))).Result()
	if errors.Is(err, redis.Nil) {
		return &edgereelv1.Cursor{Shard: shard}, nil
	} else if err != nil {
		return nil, err
	}
	return api.ParseCursor(text)
}

// appendBatch compares the cursor, appends the events and stores the new cursor. If only one
// of the two keys was evicted or deleted, it resets the other, so that the stream is refilled.
// It refuses a stream that another program writes to.
var appendBatch = redis.NewScript(`
local stream, cursors = KEYS[1], KEYS[2]
local shard, start, from, to, max_length = unpack(ARGV, 1, 5)
local filled = redis.call('HEXISTS', cursors, 'filled') == 1
if filled and redis.call('EXISTS', stream) == 0 then
  redis.call('DEL', cursors)
elseif not filled and redis.call('XLEN', stream) > 0 then
  local fields = redis.call('XRANGE', stream, '-', '+', 'COUNT', 1)[1][2]
  if fields[5] ~= 'operator' or fields[7] ~= 'event' then
    return redis.error_reply('ERR the stream has entries from another program; choose another key')
  end
  redis.call('XTRIM', stream, 'MAXLEN', 0)
end
if (redis.call('HGET', cursors, shard) or start) ~= from then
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
	args := []any{shard, api.FormatCursor(&edgereelv1.Cursor{Shard: shard}), api.FormatCursor(batch.From), api.FormatCursor(batch.GetCursor()), s.MaxLength}
	for _, e := range batch.Messages() {
		text, err := analytics.EventJSON(e)
		if err != nil {
			return err
		}
		args = append(args, e.GetId(), e.GetKind(), e.GetOperator(), []byte(text))
	}
	written, err := appendBatch.Run(ctx, s.Client, []string{s.Stream, s.cursorsKey()}, args...).Bool()
	if err != nil {
		return fmt.Errorf("append to stream %s: %w", s.Stream, err)
	} else if !written {
		return analytics.ErrCursorMoved
	}
	return nil
}
