package admin

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/edgereel/edgereel/transport"
	"github.com/edgereel/edgereel/transport/sockets"
)

// confirmAddresses makes the nodes that were just discovered prove their names before they
// get a token. Their addresses come from gossip, in which an edge can lie. An edge cannot
// pass the check by forwarding it, because the certificate must also be valid for the address.
func (c *Client) confirmAddresses(ctx context.Context, discovered []Node, timeout time.Duration) {
	// An upgrade must be able to restart a voter that is down, and so cannot prove its name.
	if c.opts.NeedsEveryNode || c.opts.Scope == AllNodes && !c.shunsEdges {
		return
	}
	identify := c.opts.Identify
	if identify == nil {
		identify = c.identify
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	var checks sync.WaitGroup
	for i := range discovered {
		if n := &discovered[i]; n.Err == nil {
			checks.Go(func() {
				if name, err := identify(ctx, n.API); err != nil {
					n.Err = fmt.Errorf("%w: %w", ErrUnconfirmed, err)
				} else if name != n.Name {
					n.Err = fmt.Errorf("%w: %s at %s", ErrOtherNode, name, n.API)
				}
			})
		}
	}
	checks.Wait()
}

// identify returns the name in the certificate of the node at an address.
func (c *Client) identify(ctx context.Context, address string) (string, error) {
	state, err := sockets.Handshake(ctx, address, &tls.Config{MinVersion: tls.VersionTLS13, RootCAs: c.Roots, NextProtos: []string{"http/1.1"}})
	if err != nil {
		return "", err
	}
	names := state.PeerCertificates[0].URIs
	if len(names) != 1 {
		return "", errors.New("its certificate names no node")
	}
	id, err := transport.ParseIdentity(names[0].String())
	return id.Node, err
}
