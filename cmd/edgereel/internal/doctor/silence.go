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
	"github.com/edgereel/edgereel/cmd/edgereel/internal/discovery"
)

// Silence is why a node does not answer, and what to do about it.
type Silence struct {
	Says, Do string
	// Ours means that the caller's own file is the reason.
	Ours bool
	// ByTime means that the node has refused the token by its clock.
	ByTime bool
}

// whySilent looks at the node's address from below: is there a host, a process, a valid
// certificate?
func whySilent(ctx context.Context, address string, roots *x509.CertPool, failed error) Silence {
	switch {
	case errors.Is(failed, discovery.ErrNoAddress), errors.Is(failed, discovery.ErrDead):
		return Silence{Says: failed.Error(), Do: "start it; if its host is lost, see `edgereel cluster invite --help`"}
	case errors.Is(failed, discovery.ErrOtherNode):
		return Silence{Says: failed.Error(), Do: "give it an address of its own in the cluster file"}
	}
	if code := client.CodeOf(failed); code != "" && code != client.CodeNoAnswer {
		return Silence{
			Says: "it refuses: " + failed.Error(), Do: "make a new token with `edgereel cluster token`, and put it into the cluster file with --into",
			Ours: true, ByTime: code == "token_expired" || code == "token_not_yet_valid",
		}
	}
	ctx, cancel := context.WithTimeout(ctx, answerTime)
	defer cancel()
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", address)
	var timeout net.Error
	switch {
	case errors.Is(err, syscall.ECONNREFUSED):
		return Silence{Says: "its host answers, and no process listens at " + address, Do: "start it; the last lines of its log say why it ended"}
	case errors.As(err, &timeout) && timeout.Timeout(), errors.Is(err, syscall.EHOSTUNREACH), errors.Is(err, syscall.ENETUNREACH):
		return Silence{Says: "nothing answers at " + address, Do: "look whether its host runs, then at the network and the firewalls on the way"}
	case err != nil:
		return Silence{Says: fmt.Sprintf("it cannot be reached: %v", err), Do: "look whether its host runs, then at the network on the way"}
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
			Says: fmt.Sprintf("its certificate is not valid now: %v", err),
			Do:   "`edgereel cluster certificate` issues the next one; if its end is still to come, this machine's clock is wrong",
		}
	case errors.As(err, &unknown):
		return Silence{
			Says: "its certificate is of another authority than the cluster file's",
			Do:   "take the cluster file of the node's own cluster, and look at `identity` in its node.yaml", Ours: true,
		}
	}
	return Silence{
		Says: fmt.Sprintf("its process is there and does not answer: %v", cmp.Or(err, failed)),
		Do:   "look at its log, its disk and its processor; if it stands still, restart it",
	}
}
