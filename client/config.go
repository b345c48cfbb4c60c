package client

import (
	"cmp"
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"time"

	"github.com/edgereel/edgereel/transport"
	"github.com/edgereel/edgereel/transport/sockets"
)

// Node identifies a node and its public address.
type Node struct {
	Name, Region string
	// Address is host:port. UDP and TCP use the same port number.
	Address string
}

// HTTP sends requests to nodes and measures their latency. RoundTrip behaves as in
// http.RoundTripper, and may return a *transport.HTTPError to report that the request
// was definitely not sent. Probe measures the round-trip time to host:port and fails
// if there is no response. It should use an open connection if it has one.
type HTTP interface {
	RoundTrip(request *http.Request) (*http.Response, error)
	Probe(ctx context.Context, address string) (time.Duration, error)
	Close() error
}

// Config describes a client.
type Config struct {
	// Nodes are the nodes to choose from, at least one.
	Nodes []Node
	// CA holds the cluster's CA certificates. If nil, the system roots are used.
	CA *x509.CertPool
	// HTTP is the transport, which the client closes. The default is HTTP/3 with a
	// fallback to HTTP/2.
	HTTP HTTP
	// Stream controls whether calls use a long-lived QUIC stream (package
	// transport/play) instead of HTTP requests. By default they do if the node offers
	// such streams and the HTTP field implements [Streams].
	Stream Stream
	// AttemptTimeout, plus four round trips, is how long a call waits for a node
	// before it also sends the request to another node. The first result wins. The
	// default is 300 ms.
	//
	// The wait is longer if recent responses were slow. It also grows by 50% after
	// each attempt without a response, up to 3 s.
	AttemptTimeout time.Duration
	// Budget is the timeout of a call, including all retries. The default is 15 s. A read
	// continues for as long as its response keeps arriving, unless its context ends.
	Budget time.Duration
	// ProbeEvery is the interval between rankings of the nodes (default 5 min).
	// SuspectTime is the interval between probes of a failed node (default 2 s). It grows
	// up to tenfold during a long outage.
	ProbeEvery, SuspectTime time.Duration
	// ProbeWait limits how long New waits for the first ranking. The default is 1 s.
	ProbeWait time.Duration
	// WarmEvery is the keep-alive interval of the standby connections, which an active
	// client keeps open to two other regions for a fast failover. The default is 20 s. A
	// negative value disables the standbys.
	WarmEvery time.Duration
	// SigningKey, if set, returns an operator's private key, or nil if it has none. The
	// client then signs each attempt of a call with that operator's token, and sends it
	// over HTTP. SigningKey must be safe for concurrent use.
	SigningKey func(operator string) ed25519.PrivateKey
	// Observe, if set, is called after every call, on the caller's goroutine. It must be safe for
	// concurrent use if calls overlap.
	Observe func(Call)
	// Now returns the current time. The default is time.Now.
	Now func() time.Time
	// Rand is the source of idempotency keys and client seeds. It must be safe for
	// concurrent use. The default is crypto/rand.
	Rand io.Reader
	// Logger receives debug messages. If nil, nothing is logged.
	Logger *slog.Logger
}

// withDefaults validates the configuration and fills in defaults.
func (cfg Config) withDefaults(ctx context.Context) (Config, error) {
	if len(cfg.Nodes) == 0 {
		return cfg, errors.New("a client needs at least one node")
	}
	seen := map[string]bool{}
	for _, node := range cfg.Nodes {
		if node.Name == "" || node.Address == "" || seen[node.Name] {
			return cfg, fmt.Errorf("node %q needs an address and a unique name", node.Name)
		}
		seen[node.Name] = true
	}
	cfg.AttemptTimeout = cmp.Or(cfg.AttemptTimeout, 300*time.Millisecond)
	cfg.Budget = cmp.Or(cfg.Budget, 15*time.Second)
	cfg.ProbeEvery = cmp.Or(cfg.ProbeEvery, 5*time.Minute)
	cfg.SuspectTime = cmp.Or(cfg.SuspectTime, 2*time.Second)
	cfg.ProbeWait = cmp.Or(cfg.ProbeWait, time.Second)
	cfg.WarmEvery = cmp.Or(cfg.WarmEvery, 20*time.Second)
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	if cfg.Rand == nil {
		cfg.Rand = rand.Reader
	}
	if cfg.Logger == nil {
		cfg.Logger = slog.New(slog.DiscardHandler)
	}
	if cfg.HTTP == nil {
		reach, err := sockets.NewHTTPClient(ctx, transport.HTTPConfig{Roots: cfg.CA, Now: cfg.Now})
		if err != nil {
			return cfg, err
		}
		cfg.HTTP = reach
	}
	if _, ok := cfg.HTTP.(Streams); !ok && cfg.Stream == StreamOnly {
		return cfg, errors.New("with StreamOnly, Config.HTTP must implement Streams")
	}
	return cfg, nil
}
