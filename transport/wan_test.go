package transport

import (
	"encoding/binary"
	"errors"
	"net"
	"net/netip"
	"os"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

// arrivals collects what a line sends, in a bubble.
type arrivals struct {
	mu    sync.Mutex
	since time.Time
	order []uint64
	after []time.Duration
}

func (a *arrivals) take(p *delayed) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.order, a.after = append(a.order, binary.BigEndian.Uint64(p.data)), append(a.after, time.Since(a.since))
}

// count is how many have arrived.
func (a *arrivals) count() int {
	a.mu.Lock()
	defer a.mu.Unlock()
	return len(a.order)
}

// pass lets virtual time go by.
func pass(d time.Duration) { <-time.After(d) }

func numbered(n uint64) []byte { return binary.BigEndian.AppendUint64(nil, n) }

func TestDelayLine_KeepsTimeAndOrder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		got := &arrivals{since: time.Now()}
		line := newDelayLine(40*time.Millisecond, 1<<20, nil, got.take)
		var sent []time.Duration
		for i := range uint64(300) {
			sent = append(sent, time.Since(got.since))
			if !line.put(numbered(i), nil, nil) {
				t.Fatal("an empty line is full")
			}
			if i%7 == 0 {
				pass(time.Duration(i%5) * time.Millisecond)
			}
		}
		pass(time.Second)
		line.close()
		if len(got.order) != len(sent) {
			t.Fatalf("%d of %d packets arrived", len(got.order), len(sent))
		}
		for i, n := range got.order {
			if n != uint64(i) {
				t.Fatalf("packet %d arrived as number %d", n, i)
			}
			if late := got.after[i] - sent[i]; late != 40*time.Millisecond {
				t.Fatalf("packet %d took %s", i, late)
			}
		}
	})
}

func TestDelayLine_IsBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		got := &arrivals{since: time.Now()}
		line := newDelayLine(time.Second, 80, nil, got.take)
		lost := 0
		for i := range uint64(25) {
			if !line.put(numbered(i), nil, nil) {
				lost++
			}
		}
		pass(2 * time.Second)
		if got.count() != 10 || lost != 15 {
			t.Errorf("%d arrived, %d were lost, want 10 and 15", got.count(), lost)
		}
		if !line.put(numbered(99), nil, nil) {
			t.Error("the line stays full")
		}
		// Closing does not wait for what is on its way.
		began := time.Now()
		line.close()
		line.close()
		if took := time.Since(began); took != 0 || got.count() != 10 {
			t.Errorf("closed after %s with %d arrivals", took, got.count())
		}
	})
}

func listen(t *testing.T) *net.UDPConn {
	t.Helper()
	conn, err := net.ListenUDP("udp", &net.UDPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	return conn
}

// receives reads until nothing comes for a moment.
func receives(t *testing.T, conn *net.UDPConn, first time.Duration) (got [][]byte) {
	t.Helper()
	for limit := first; ; limit = 100 * time.Millisecond {
		_ = conn.SetReadDeadline(time.Now().Add(limit))
		b := make([]byte, 100)
		n, err := conn.Read(b)
		if errors.Is(err, os.ErrDeadlineExceeded) {
			return got
		}
		if err != nil {
			t.Fatal(err)
		}
		got = append(got, b[:n])
	}
}

func addrOf(conn *net.UDPConn) netip.AddrPort {
	udp, _ := conn.LocalAddr().(*net.UDPAddr)
	return udp.AddrPort()
}

func TestWAN_Delays(t *testing.T) {
	far, near := listen(t), listen(t)
	w, err := NewWAN(listen(t), WANConfig{OneWay: map[netip.AddrPort]time.Duration{addrOf(far): 30 * time.Millisecond}})
	if err != nil {
		t.Fatal(err)
	}
	defer func() {
		if err := w.Close(); err != nil {
			t.Error(err)
		}
	}()
	send := func(to *net.UDPConn, text string) {
		t.Helper()
		if n, _, err := w.WriteMsgUDP([]byte(text), nil, to.LocalAddr().(*net.UDPAddr)); n != len(text) || err != nil { //nolint:forcetypeassert // UDP
			t.Fatal(n, err)
		}
	}
	began := time.Now()
	send(far, "one")
	send(near, "near")
	if _, err := w.WriteTo([]byte("two"), far.LocalAddr()); err != nil {
		t.Fatal(err)
	}
	if got := receives(t, near, 10*time.Second); len(got) != 1 || string(got[0]) != "near" {
		t.Errorf("near: %q", got)
	}
	_ = far.SetReadDeadline(time.Now().Add(5 * time.Second))
	b := make([]byte, 10)
	if n, err := far.Read(b); err != nil || string(b[:n]) != "one" || time.Since(began) < 30*time.Millisecond {
		t.Errorf("far: %q, %v", b[:n], err)
	}
	if got := receives(t, far, 10*time.Second); len(got) != 1 || string(got[0]) != "two" {
		t.Errorf("far: %q", got)
	}
}

func TestWAN_Refuses(t *testing.T) {
	if _, err := NewWAN(nil, WANConfig{}); err == nil {
		t.Error("no socket was accepted")
	}
	if _, err := NewWAN(listen(t), WANConfig{OneWay: map[netip.AddrPort]time.Duration{netip.MustParseAddrPort("127.0.0.1:1"): -1}}); err == nil {
		t.Error("a negative delay was accepted")
	}
}
