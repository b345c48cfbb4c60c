package transport

import (
	"context"
	"net"
	"net/http"
	"sync"
	"syscall"
	"testing"
	"time"
)

func refuseTCP(context.Context, string, string) (net.Conn, error) { return nil, syscall.ECONNREFUSED }

// Probes that share the handshake with a node that serves no links all measure it.
func TestHTTPClient_ProbesWithoutLinks(t *testing.T) {
	ca := newTestCA(t, "test")
	e := endpoint(t, EndpointConfig{Credentials: ca.credentials("server", RoleNode), Accept: []string{ALPNH3}})
	p, err := ServePublic(PublicConfig{Endpoint: e, Handler: http.HandlerFunc(echo)})
	if err != nil {
		t.Fatal(err)
	}
	run(t, e)
	t.Cleanup(func() { _ = p.Close() })
	c := httpClient(t, ca, HTTPConfig{QUICWait: 5 * time.Second, DialTCP: refuseTCP})
	c.ProbeFor(ALPNPlay)
	var probes sync.WaitGroup
	for range 8 {
		probes.Go(func() {
			if rtt, err := c.Probe(testContext(t), e.Addr().String()); err != nil || rtt <= 0 {
				t.Errorf("probe: %s, %v", rtt, err)
			}
		})
	}
	probes.Wait()
}

// A link that opens shows that UDP gets through again: requests and probes use it, too.
func TestHTTPClient_LinkEndsTCP(t *testing.T) {
	ca := newTestCA(t, "test")
	e := endpoint(t, EndpointConfig{Credentials: ca.credentials("server", RoleNode), Accept: PublicALPNs()})
	e.Handle(ALPNPlay, func(ctx context.Context, _ *Conn) { <-ctx.Done() })
	run(t, e)
	c := httpClient(t, ca, HTTPConfig{DialTCP: refuseTCP})
	c.ProbeFor(ALPNPlay)
	host := e.Addr().String()
	c.Muted(host)
	link, err := c.DialLink(testContext(t), host, ALPNPlay)
	if err != nil {
		t.Fatal(err)
	}
	defer link.Close(codeDone, "")
	if c.UsesTCP(host) {
		t.Error("the node is still one for TCP")
	}
}
