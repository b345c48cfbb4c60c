// Package redisclient connects to the Redis or Valkey server that analytics.yaml names.
package redisclient

import (
	"context"
	"errors"
	"io"
	"strings"
	"syscall"

	"github.com/gomodule/redigo/redis"
)

// Client is a pool of connections, and is safe for concurrent use. It repeats a command only if
// the server has closed the connection, so commands must be safe to repeat. After other
// failures, the analytics service retries its sinks and does without its cache.
type Client struct{ pool *redis.Pool }

// New returns a client for a redis://, rediss:// or unix:// URL. It does not contact the
// server. Its errors never quote the URL, which can contain a password.
func New(url string) (*Client, error) {
	s, err := parseURL(url)
	if err != nil {
		return nil, err
	}
	return &Client{&redis.Pool{
		DialContext: s.dial, Wait: true,
		MaxActive: s.poolSize, MaxIdle: s.poolSize, IdleTimeout: s.maxIdleTime, MaxConnLifetime: s.maxLifetime,
	}}, nil
}

// Close closes the connections.
func (c *Client) Close() error { return c.pool.Close() }

// Do runs a command. Functions such as redis.String convert its results.
func (c *Client) Do(ctx context.Context, command string, args ...any) (any, error) {
	return c.withConn(ctx, func(conn redis.Conn) (any, error) { return redis.DoContext(conn, ctx, command, args...) })
}

// Run runs a script.
func (c *Client) Run(ctx context.Context, script *redis.Script, keysAndArgs ...any) (any, error) {
	return c.withConn(ctx, func(conn redis.Conn) (any, error) { return script.DoContext(ctx, conn, keysAndArgs...) })
}

// withConn allows one retry for each idle connection, because a restart closes them all.
func (c *Client) withConn(ctx context.Context, call func(redis.Conn) (any, error)) (any, error) {
	for retries := c.pool.IdleCount(); ; retries-- {
		conn, err := c.pool.GetContext(ctx)
		if err != nil {
			return nil, err
		}
		reply, err := call(conn)
		_ = conn.Close() // this returns it to the pool, unless it has failed
		if closed := errors.Is(err, io.EOF) || errors.Is(err, syscall.ECONNRESET) || errors.Is(err, syscall.EPIPE); !closed || retries == 0 {
			return reply, err
		}
	}
}

func (s settings) dial(ctx context.Context) (redis.Conn, error) {
	as := func(user string) (redis.Conn, error) {
		return redis.DialContext(ctx, s.network, s.address,
			redis.DialUsername(user), redis.DialPassword(s.password), redis.DialDatabase(s.database), redis.DialClientName(s.clientName),
			redis.DialContextFunc(s.dialer()), redis.DialReadTimeout(s.readTimeout), redis.DialWriteTimeout(s.writeTimeout))
	}
	conn, err := as(s.user)
	if err != nil && strings.Contains(err.Error(), "without any password configured") {
		conn, err = as("default") // a named user without a password accepts any
	}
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
