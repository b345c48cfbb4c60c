package transport

import (
	"context"
	"crypto/tls"
	"errors"
	"math/rand/v2"
	"net"
	"net/http"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/time/rate"

	"github.com/edgereel/edgereel/transport/simnet"
)

// saturate makes an endpoint measure a long wait for a CPU until relieve is called.
func saturate(e *Endpoint) (relieve func()) {
	var delay atomic.Int64
	delay.Store(int64(time.Second))
	e.newcomers.always = rate.NewLimiter(0, 0)
	e.newcomers.measure = func(context.Context) time.Duration { return time.Duration(delay.Load()) }
	return func() { delay.Store(0) }
}

func TestNewcomers_OnlyNewPlayersWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		network := simnet.New(simnet.Config{Rand: rand.New(rand.NewPCG(1, 2)), Default: simnet.Path{Delay: 5 * time.Millisecond}})
		t.Cleanup(func() { network.Close() })
		udp, err := network.ListenPacket("localhost", 1)
		if err != nil {
			t.Fatal(err)
		}
		ca := newTestCA(t, "test")
		e, _ := servePublic(t, ca, udp, nil, echo)
		e.Handle(ALPNPlay, func(ctx context.Context, _ *Conn) { <-ctx.Done() })
		var refused atomic.Int32
		e.cfg.OnBusy = func() { refused.Add(1) }
		open := func() *HTTPClient {
			c := httpClient(t, ca, HTTPConfig{
				LookupHost: network.LookupHost, PacketConn: func() (net.PacketConn, error) { return network.ListenPacket("player", 0) },
				DialTCP: func(context.Context, string, string) (net.Conn, error) { return nil, errors.New("no TCP") },
			})
			c.ProbeFor(ALPNPlay)
			return c
		}
		visit := func(c *HTTPClient) error {
			link, err := c.DialLink(t.Context(), "localhost:1", ALPNPlay)
			if err == nil {
				<-time.After(time.Second)
				link.Close(codeDone, "")
			}
			return err
		}
		regular, newcomer := open(), open()
		if err := visit(regular); err != nil {
			t.Fatal(err)
		}
		synctest.Wait()
		relieve := saturate(e)
		for range 5 {
			if err := visit(newcomer); !errors.Is(err, busyError{}) || refused.Load() != 1 {
				t.Errorf("a new player: %v, after %d refusals", err, refused.Load())
			}
		}
		if err := visit(regular); err != nil {
			t.Errorf("a player who reconnects: %v", err)
		}
		request, _ := http.NewRequestWithContext(t.Context(), http.MethodGet, "https://localhost:1/", nil)
		response, err := open().RoundTrip(request)
		if err != nil {
			t.Fatalf("an operator: %v", err)
		}
		response.Body.Close()
		relieve()
		<-time.After(time.Second)
		if err := visit(newcomer); err != nil {
			t.Errorf("a new player after the overload: %v", err)
		}
	})
}

func TestNewcomers_ABrowserWaitsInItsHandshake(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		e := &Endpoint{ctx: t.Context(), handshakes: newHandshakeQueue(), newcomers: newNewcomers()}
		e.cfg.BrowserCertificate = func() *tls.Certificate { return nil }
		time.AfterFunc(100*time.Millisecond, saturate(e))
		start := time.Now()
		if err := e.admitHandshake(&tls.ClientHelloInfo{}, 5*time.Second); err != nil || time.Since(start) < 100*time.Millisecond {
			t.Errorf("a short overload: %v after %s", err, time.Since(start))
		}
		saturate(e)
		start = time.Now()
		if err := e.admitHandshake(&tls.ClientHelloInfo{}, 5*time.Second); err == nil || time.Since(start) > browserWait {
			t.Errorf("a lasting overload: %v after %s", err, time.Since(start))
		}
	})
}
