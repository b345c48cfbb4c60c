package loopback_test

import (
	"errors"
	"io"
	"net/netip"
	"syscall"
	"testing"
	"time"

	"github.com/edgereel/edgereel/testkit/loopback"
	"github.com/edgereel/edgereel/transport"
)

const address = "127.0.0.1:7443"

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestSimulate_TCP(t *testing.T) {
	loopback.Simulate(t, func(t *testing.T) {
		network := loopback.Of(t)
		listener, err := network.ListenTCP(address)
		must(t, err)
		if _, err := network.ListenTCP(address); !errors.Is(err, syscall.EADDRINUSE) {
			t.Errorf("a second listener: %v", err)
		}
		go func() {
			if conn, err := listener.Accept(); err == nil {
				_, _ = io.WriteString(conn, "goodbye")
				conn.Close()
			}
		}()
		conn, err := network.DialContext(t.Context(), "tcp", address)
		must(t, err)
		_, err = io.WriteString(conn, "nobody reads this")
		must(t, err)
		if got, err := io.ReadAll(conn); err != nil || string(got) != "goodbye" {
			t.Errorf("read %q, %v", got, err)
		}
		must(t, listener.Close())
		if _, err := network.DialContext(t.Context(), "tcp", address); !errors.Is(err, syscall.ECONNREFUSED) {
			t.Errorf("a closed port: %v", err)
		}
	})
}

func TestSimulate_UDP(t *testing.T) {
	start := time.Date(2030, time.January, 1, 0, 0, 0, 0, time.UTC)
	loopback.SimulateFrom(t, start, func(t *testing.T) {
		server, err := loopback.Of(t).ListenUDP(address)
		must(t, err)
		client, err := loopback.Of(t).ListenUDP(":0")
		must(t, err)
		_, err = client.WriteTo([]byte("a"), server.LocalAddr())
		must(t, err)
		_, from, err := server.ReadFrom(make([]byte, 1))
		must(t, err)
		if took := time.Since(start); from.String() != client.LocalAddr().String() || took != time.Millisecond {
			t.Errorf("a packet from %s arrived from %s after %s", client.LocalAddr(), from, took)
		}
		refused := make(chan netip.AddrPort, 1)
		client.(transport.Refuser).OnRefused(func(to netip.AddrPort) { refused <- to })
		must(t, server.Close())
		_, err = client.WriteTo([]byte("b"), server.LocalAddr())
		must(t, err)
		if to := <-refused; to.String() != address {
			t.Errorf("the refusal names %s", to)
		}
	})
}
