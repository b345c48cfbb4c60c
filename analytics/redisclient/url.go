package redisclient

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/url"
	"runtime"
	"strconv"
	"strings"
	"time"
)

var errForm = errors.New("it must have the form redis://[USER:PASSWORD@]HOST:PORT[/DATABASE], or rediss:// for TLS")

// settings are the content of a URL. A duration of zero means no limit.
type settings struct {
	network, address                       string
	user, password, clientName             string
	database, poolSize                     int
	useTLS, skipVerify                     bool
	dialTimeout, readTimeout, writeTimeout time.Duration
	maxIdleTime, maxLifetime               time.Duration
}

// parseURL replaces redigo's DialURL, which would silently ignore options such as ?db=2.
func parseURL(text string) (settings, error) {
	u, err := url.Parse(text)
	if err != nil {
		return settings{}, errForm
	}
	s := settings{network: "unix", address: u.Path, user: u.User.Username(), useTLS: u.Scheme == "rediss"}
	s.password, _ = u.User.Password()
	if u.Scheme == "redis" || s.useTLS {
		s.network, s.address = "tcp", net.JoinHostPort(cmp.Or(u.Hostname(), "localhost"), cmp.Or(u.Port(), "6379"))
		if s.database, err = strconv.Atoi(cmp.Or(strings.Trim(u.Path, "/"), "0")); err != nil {
			return settings{}, errForm
		}
	} else if u.Scheme != "unix" || u.Path == "" {
		return settings{}, errForm
	}

	q := &query{values: u.Query()}
	s.database = max(0, option(q, "db", s.database, strconv.Atoi))
	s.clientName = option(q, "client_name", "", func(name string) (string, error) { return name, nil })
	s.skipVerify = s.useTLS && option(q, "skip_verify", false, strconv.ParseBool)
	s.dialTimeout = option(q, "dial_timeout", 5*time.Second, parseLimit)
	s.readTimeout = option(q, "read_timeout", 5*time.Second, parseLimit)
	s.writeTimeout = option(q, "write_timeout", s.readTimeout, parseLimit)
	s.maxIdleTime = option(q, "conn_max_idle_time", 30*time.Minute, parseLimit)
	s.maxLifetime = option(q, "conn_max_lifetime", 0, parseLimit)
	s.poolSize = cmp.Or(max(0, option(q, "pool_size", 0, strconv.Atoi)), 10*runtime.GOMAXPROCS(0))
	if limit := option(q, "max_active_conns", 0, strconv.Atoi); limit > 0 {
		s.poolSize = min(s.poolSize, limit)
	}
	if len(q.values) > 0 { // the name could be the end of a password that contains "?"
		return settings{}, errors.New("it has an unknown option after the question mark; keep only db, client_name, skip_verify (with rediss://), " +
			"dial_timeout, read_timeout, write_timeout, conn_max_idle_time, conn_max_lifetime, pool_size and max_active_conns")
	}
	return s, q.err
}

// query holds the options that have not been read yet, and the error of an invalid one.
type query struct {
	values url.Values
	err    error
}

// option removes an option from q and returns its last value, or else fallback.
func option[T any](q *query, name string, fallback T, parse func(string) (T, error)) T {
	values := q.values[name]
	delete(q.values, name)
	if len(values) == 0 || values[len(values)-1] == "" {
		return fallback
	}
	value, err := parse(values[len(values)-1])
	if err != nil {
		q.err = fmt.Errorf("its option %s has an invalid value", name)
	}
	return value
}

// parseLimit reads a duration or a number of seconds. A negative one is the same as zero.
func parseLimit(text string) (time.Duration, error) {
	if _, err := strconv.Atoi(text); err == nil {
		text += "s"
	}
	limit, err := time.ParseDuration(text) //nolint:forbidigo // Redis URLs have their own convention
	return max(0, limit), err
}

// dialer includes the TLS handshake, because redigo's own ignores the context.
func (s settings) dialer() func(ctx context.Context, network, address string) (net.Conn, error) {
	plain := &net.Dialer{Timeout: s.dialTimeout}
	if !s.useTLS {
		return plain.DialContext
	}
	config := &tls.Config{MinVersion: tls.VersionTLS12, InsecureSkipVerify: s.skipVerify} //nolint:gosec // only if the URL asks for it
	return (&tls.Dialer{NetDialer: plain, Config: config}).DialContext
}
