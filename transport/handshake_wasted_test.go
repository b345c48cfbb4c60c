package transport

import (
	"crypto/tls"
	"net"
	"net/http"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edgereel/edgereel/transport/simnet"
)

// net/http ends a TLS handshake after HeaderTimeout, so a later key exchange is wasted.
func TestHandshakeQueue_SkipsAHandshakeThatHasTimedOut(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		network := simnet.New(simnet.Config{})
		defer network.Close()
		socket, err := network.ListenPacket("server", 1)
		if err != nil {
			t.Fatal(err)
		}
		creds := newTestCA(t, "test").credentials("server", RoleNode)
		var signed atomic.Int32
		e := endpoint(t, EndpointConfig{PacketConn: socket, Credentials: creds, Accept: []string{ALPNH3}, BrowserCertificate: func() *tls.Certificate {
			signed.Add(1)
			return &creds.leaf
		}})
		listener := pipes{conns: make(chan net.Conn), closed: make(chan struct{})}
		p, err := ServePublic(PublicConfig{Endpoint: e, Listener: listener, Handler: http.HandlerFunc(echo)})
		if err != nil {
			t.Fatal(err)
		}
		defer p.Close()
		time.AfterFunc(6*time.Second, occupy(t, e))
		conn, err := listener.dial(t.Context(), "tcp", "")
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		err = tls.Client(conn, &tls.Config{MinVersion: tls.VersionTLS13, RootCAs: creds.Roots(), ServerName: "localhost"}).HandshakeContext(t.Context())
		if synctest.Wait(); err != nil && signed.Load() > 0 {
			t.Errorf("the node did the key exchange for a handshake that had timed out: %v", err)
		}
	})
}
