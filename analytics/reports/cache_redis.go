package reports

import (
	"context"
	"crypto/aes"
	"crypto/cipher"
	"crypto/hkdf"
	"crypto/sha256"
	"errors"
	"fmt"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/gomodule/redigo/redis"

	"github.com/edgereel/edgereel/analytics/redisclient"
)

const (
	redisPrefix = "edgereel:report:"
	// A call that takes longer than redisTimeout fails, and Redis is then skipped for redisPause.
	redisTimeout = 250 * time.Millisecond
	redisPause   = 10 * time.Second
)

// RedisCache is a Cache that instances share. Its values are encrypted, because the consumers
// of the event streams may use the same server and must not be able to read or alter reports.
type RedisCache struct {
	client   *redisclient.Client
	aead     cipher.AEAD
	logger   *slog.Logger
	timeout  time.Duration
	failedAt atomic.Pointer[time.Time]
}

// NewRedisCache returns a cache in the Redis or Valkey server at a URL. It does not connect.
func NewRedisCache(url, secret string, logger *slog.Logger) (*RedisCache, error) {
	client, err := redisclient.New(url)
	if err != nil {
		return nil, fmt.Errorf("the cache's URL is not valid: %w", err)
	}
	key, err := hkdf.Key(sha256.New, []byte(secret), nil, "edgereel-report-cache", 32)
	if err != nil {
		return nil, err
	}
	block, err := aes.NewCipher(key)
	if err != nil {
		return nil, err
	}
	aead, err := cipher.NewGCMWithRandomNonce(block)
	if err != nil {
		return nil, err
	}
	return &RedisCache{client: client, aead: aead, logger: logger, timeout: redisTimeout}, nil
}

// Close closes the connections.
func (c *RedisCache) Close() error { return c.client.Close() }

// Get implements Cache.
func (c *RedisCache) Get(ctx context.Context, key string) ([]byte, bool) {
	var sealed []byte
	c.try(ctx, func(ctx context.Context) (err error) {
		sealed, err = redis.Bytes(c.client.Do(ctx, "GET", redisPrefix+key))
		return err
	})
	value, err := c.aead.Open(nil, nil, sealed, []byte(key))
	return value, err == nil
}

// Set implements Cache.
func (c *RedisCache) Set(ctx context.Context, key string, value []byte, useful time.Duration) {
	c.try(ctx, func(ctx context.Context) error {
		_, err := c.client.Do(ctx, "SET", redisPrefix+key, c.aead.Seal(nil, nil, value, []byte(key)), "PX", useful.Milliseconds()) //nolint:gosec // this AEAD generates its own nonces
		return err
	})
}

func (c *RedisCache) try(ctx context.Context, call func(context.Context) error) {
	if failed := c.failedAt.Load(); failed != nil && time.Since(*failed) < redisPause {
		return
	}
	limited, cancel := context.WithTimeout(ctx, c.timeout)
	defer cancel()
	if err := call(limited); err != nil && !errors.Is(err, redis.ErrNil) && ctx.Err() == nil {
		c.failedAt.Store(new(time.Now()))
		c.logger.WarnContext(ctx, "the report cache is unavailable, so reports come from the database", "error", err)
	}
}
