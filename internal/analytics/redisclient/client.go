// Package redisclient connects to the Redis or Valkey server that analytics.yaml names.
package redisclient

import (
	"context"
	"errors"
	"strings"
	"time"

	"github.com/gomodule/redigo/redis"
)

// Client is a pool of connections, and is safe for concurrent use. It does not retry a failed
// command, because the analytics service retries its sinks and can do without its cache.
type Client struct{ pool *redis.Pool }

// New returns a client for a redis://, rediss:// or unix:// URL. It does not contact the
// server. Its errors never quote the URL, which can contain a password.
func New(url string) (*Client, error) {
	s, err := parseURL(url)
	if err != nil {
		return nil, err
	}
	return &Client{&redis.Pool{
		DialContext: s.dial, TestOnBorrowContext: checkAlive, Wait: true,
		MaxActive: s.poolSize, MaxIdle: s.poolSize, IdleTimeout: s.maxIdleTime, MaxConnLifetime: s.maxLifetime,
	}}, nil
}

// Close closes the connections.
func (c *Client) Close() error { return c.pool.Close() }

// Do runs a command. Functions such as redis.String convert its results.
func (c *Client) Do(ctx context.Context, command string, args ...any) (any, error) {
	conn, err := c.pool.GetContext(ctx)
	if err != nil {
		return nil, err
	}
	defer func() { _ = conn.Close() }() // this only returns it to the pool
	return redis.DoContext(conn, ctx, command, args...)
}

// Run runs a script.
func (c *Client) Run(ctx context.Context, script *redis.Script, keysAndArgs ...any) (any, error) {
	conn, err := c.pool.GetContext(ctx)
	if err != nil {
		return nil, err
	}
	defer func() { _ = conn.Close() }()
	return script.DoContext(ctx, conn, keysAndArgs...)
}

// checkAlive finds the idle connections that the server has closed. Any response will do,
// because an ACL may forbid PING.
func checkAlive(ctx context.Context, conn redis.Conn, _ time.Time) error {
	_, _ = redis.DoContext(conn, ctx, "PING")
	return conn.Err()
}

func (s settings) dial(ctx context.Context) (redis.Conn, error) {
	conn, err := redis.DialContext(ctx, s.network, s.address,
		redis.DialUsername(s.user), redis.DialPassword(s.password), redis.DialDatabase(s.database), redis.DialClientName(s.clientName),
		redis.DialContextFunc(s.dialer()), redis.DialReadTimeout(s.readTimeout), redis.DialWriteTimeout(s.writeTimeout))
	if err != nil {
		return nil, err
	}
	return primaryConn{conn.(redis.ConnWithContext)}, nil
}

// primaryConn closes itself when its server has become a replica. After a failover, the
// server's name leads a new connection to the new primary.
type primaryConn struct{ redis.ConnWithContext }

func (c primaryConn) DoContext(ctx context.Context, command string, args ...any) (any, error) {
	reply, err := c.ConnWithContext.DoContext(ctx, command, args...)
	if refusal, ok := errors.AsType[redis.Error](err); ok && (strings.Contains(string(refusal), "READONLY ") || strings.HasPrefix(string(refusal), "MOVED ")) {
		_ = c.Close() // the caller needs the refusal
	}
	return reply, err
}
