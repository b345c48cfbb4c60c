package doctor

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"syscall"

	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/cmd/internal/admin"
	"github.com/edgereel/edgereel/transport/sockets"
)

// Silence describes why a node returned no status (Says) and how to fix that (Do).
type Silence struct {
	Says, Do string
	// Ours means that the cause is the token or CA in the caller's cluster file, or Busy.
	Ours bool
	// Busy means that the node runs, but a traffic limit refuses the caller.
	Busy bool
	// ByTime means that the node rejected the access token as expired or not yet
	// valid.
	ByTime bool
}

// whySilent explains a failed status call. If the error does not show the cause,
// whySilent tries a TCP connection and a TLS handshake. That distinguishes an
// unreachable host, a stopped process and an invalid certificate.
func whySilent(ctx context.Context, address string, roots *x509.CertPool, failed error) Silence {
	code := client.CodeOf(failed)
	switch {
	case errors.Is(failed, admin.ErrNoAddress), errors.Is(failed, admin.ErrDead):
		return Silence{Says: failed.Error(), Do: "start it; if its host is lost, see `edgereel cluster invite --help`"}
	case errors.Is(failed, admin.ErrOtherNode):
		return Silence{Says: failed.Error(), Do: "give it an address of its own in the cluster file"}
	case code == "overloaded", code == "rate_limited":
		return Silence{
			Says: "it runs, but could not be checked: " + failed.Error(), Ours: true, Busy: true,
			Do: "try again later or from another address, or raise the limit in node.yaml and reload; see docs/reference/traffic.md",
		}
	case admin.IsRejection(failed):
		return Silence{
			Says: "it rejects the request: " + failed.Error(), Do: "issue a new token with `edgereel cluster issue-token`, and write it to the cluster file with --into",
			Ours: true, ByTime: code == "token_expired" || code == "token_not_yet_valid",
		}
	}
	ctx, cancel := context.WithTimeout(ctx, responseTimeout)
	defer cancel()
	conn, err := sockets.From(ctx).DialContext(ctx, "tcp", address)
	var timeout net.Error
	var lookup *net.DNSError
	switch {
	case errors.As(err, &lookup):
		return Silence{Says: "this machine cannot look up its name in DNS: " + lookup.Error(), Do: "check this machine's name servers and that DNS record; the node may be running"}
	case errors.Is(err, syscall.ECONNREFUSED):
		return Silence{Says: "its host is up, but no process listens at " + address, Do: "start the node; the end of its log shows why it exited"}
	case errors.As(err, &timeout) && timeout.Timeout(), errors.Is(err, syscall.EHOSTUNREACH), errors.Is(err, syscall.ENETUNREACH):
		return Silence{Says: "no response from " + address, Do: "check that its host is up, then check routes and firewalls"}
	case err != nil:
		return Silence{Says: fmt.Sprintf("it cannot be reached: %v", err), Do: "check that its host is up, then check the network path to it"}
	}
	defer func() { _ = conn.Close() }()
	host, _, err := net.SplitHostPort(address)
	if err == nil {
		err = tls.Client(conn, &tls.Config{RootCAs: roots, ServerName: host, MinVersion: tls.VersionTLS13}).HandshakeContext(ctx)
	}
	var invalid x509.CertificateInvalidError
	var unknown x509.UnknownAuthorityError
	switch {
	case errors.As(err, &invalid) && invalid.Reason == x509.Expired:
		return Silence{
			Says: fmt.Sprintf("its certificate has expired or is not yet valid: %v", err),
			Do:   "issue a new one with `edgereel cluster certificate`; if it should still be valid, check this machine's clock",
		}
	case errors.As(err, &unknown):
		return Silence{
			Says: "its certificate is not signed by the CA in the cluster file",
			Do:   "use the cluster file of the node's own cluster, and check `identity` in its node.yaml", Ours: true,
		}
	}
	return Silence{
		Says: fmt.Sprintf("its process accepts connections but does not respond: %v", cmp.Or(err, failed)),
		Do:   "check its log, disk and CPU; if it is stalled, restart it",
	}
}
