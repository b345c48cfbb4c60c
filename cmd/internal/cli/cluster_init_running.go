package cli

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/edgereel/edgereel/node/trust/provision"
	"github.com/edgereel/edgereel/transport"
	"github.com/edgereel/edgereel/transport/sockets"
)

// refuseRunning returns an error if a node is running at any address in the plan. An
// address that does not respond counts as free, because most hosts of a new cluster
// are not up yet.
func refuseRunning(ctx context.Context, plan provision.Plan) error {
	ctx, cancel := context.WithTimeout(ctx, 3*time.Second)
	defer cancel()
	found := make([]error, len(plan.Nodes))
	var looks sync.WaitGroup
	for i, n := range plan.Nodes {
		looks.Go(func() {
			if id, runs := nodeAt(ctx, n.Public); runs {
				found[i] = fmt.Errorf("node %s of cluster %s is already running at %s: to add a node to that cluster, use `edgereel cluster invite`", id.Node, id.Cluster, n.Public)
			}
		})
	}
	looks.Wait()
	return cmp.Or(found...)
}

// nodeAt returns the identity of the node that listens on an address, if there is one.
// The node's CA is unknown, so nodeAt lets the TLS handshake fail and reads the node's
// certificate from the verification error.
func nodeAt(ctx context.Context, address string) (transport.Identity, bool) {
	_, err := sockets.Handshake(ctx, address, &tls.Config{RootCAs: x509.NewCertPool(), MinVersion: tls.VersionTLS13})
	refused, ok := errors.AsType[*tls.CertificateVerificationError](err)
	if !ok || len(refused.UnverifiedCertificates[0].URIs) != 1 {
		return transport.Identity{}, false
	}
	id, err := transport.ParseIdentity(refused.UnverifiedCertificates[0].URIs[0].String())
	return id, err == nil
}
