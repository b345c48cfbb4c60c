package reach

import (
	"cmp"
	"context"
	"crypto/tls"
	"net"
	"net/url"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/transport/sockets"
)

// This file checks the TCP ports that a node advertises. Commands and test players prefer QUIC,
// so they notice nothing when a firewall locks out casinos' servers or browsers.

// The kinds of port.
const (
	API     = "API"
	Browser = "browser"
)

// timeout leaves room for a lost packet between continents.
const timeout = 3 * time.Second

// Port is a TCP port of a node.
type Port struct{ Node, Kind, Address string }

// Of lists the ports of a node that has responded at apiAddress.
func Of(apiAddress string, status *edgereelv1.StatusResponse) []Port {
	all := []Port{{status.GetNode(), API, apiAddress}}
	if u, err := url.Parse(status.GetBrowserUrl()); err == nil && u.Host != "" {
		all = append(all, Port{status.GetNode(), Browser, net.JoinHostPort(u.Hostname(), cmp.Or(u.Port(), "443"))})
	}
	return all
}

// Check makes a TLS handshake, because a load balancer accepts connections even without a node behind it.
func (p Port) Check(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	//nolint:gosec // Nothing is sent, and this machine need not trust the CA that browsers do.
	_, err := sockets.Handshake(ctx, p.Address, &tls.Config{InsecureSkipVerify: true, NextProtos: []string{"h2", "http/1.1"}})
	return err
}

// Callers names those who depend on the port.
func (p Port) Callers() string {
	if p.Kind == Browser {
		return "browsers"
	}
	return "casinos' servers and other HTTPS callers"
}
