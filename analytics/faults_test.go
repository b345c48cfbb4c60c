package analytics_test

import (
	"context"
	"errors"
	"io"
	"iter"
	"math/rand/v2"
	"net"
	"net/url"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/storage/objectstore"
)

var errOutage = errors.New("the storage has failed")

// faults decides which requests to a sink's storage fail.
type faults struct {
	mu   sync.Mutex
	rng  *rand.Rand
	rate float64
}

func (f *faults) set(rate float64) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.rate = rate
}

// strike reports whether a fault happens that has a weight times the present rate. In an outage, all do.
func (f *faults) strike(weight float64) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.rate == 1 || f.rng.Float64() < f.rate*weight
}

// faultyStore is one instance's view of a store. Its writes can be slow, can fail, and can fail
// after they have taken effect.
type faultyStore struct {
	objectstore.Exclusive

	faults *faults
	killed *atomic.Bool
}

func (s faultyStore) write(ctx context.Context, apply func() error) error {
	if s.faults.strike(4) {
		wait.For(ctx, 7*time.Second)
	}
	if s.killed.Load() || s.faults.strike(1) {
		return errOutage
	}
	if err := apply(); err != nil || !s.faults.strike(1) {
		return err
	}
	return errOutage
}

func (s faultyStore) Put(ctx context.Context, name string, r io.Reader) error {
	return s.write(ctx, func() error { return s.Exclusive.Put(ctx, name, r) })
}

func (s faultyStore) Create(ctx context.Context, name string, data []byte) error {
	return s.write(ctx, func() error { return s.Exclusive.Create(ctx, name, data) })
}

func (s faultyStore) Delete(ctx context.Context, name string) error {
	return s.write(ctx, func() error { return s.Exclusive.Delete(ctx, name) })
}

func (s faultyStore) Get(ctx context.Context, name string) (io.ReadCloser, error) {
	if s.faults.strike(0.1) {
		return nil, errOutage
	}
	return s.Exclusive.Get(ctx, name)
}

func (s faultyStore) List(ctx context.Context, prefix, after string) iter.Seq2[objectstore.Object, error] {
	if s.faults.strike(0.1) {
		return func(yield func(objectstore.Object, error) bool) { yield(objectstore.Object{}, errOutage) }
	}
	return s.Exclusive.List(ctx, prefix, after)
}

// faultyProxy returns the URL of a proxy to a test's server. It cuts connections at requests and
// at responses. Start it outside a bubble.
func faultyProxy(t *testing.T, f *faults, server string) *url.URL {
	t.Helper()
	address, err := url.Parse(server)
	check(t, err)
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	check(t, err)
	var work sync.WaitGroup
	t.Cleanup(func() {
		listener.Close()
		work.Wait()
	})
	forward := func(from, to net.Conn) {
		defer from.Close()
		defer to.Close()
		defer context.AfterFunc(t.Context(), func() { from.Close() })()
		for buffer := make([]byte, 32<<10); ; {
			n, err := from.Read(buffer)
			if err != nil || f.strike(0.2) {
				return
			}
			if _, err := to.Write(buffer[:n]); err != nil {
				return
			}
		}
	}
	host := address.Host
	work.Go(func() {
		for client, err := listener.Accept(); err == nil; client, err = listener.Accept() {
			upstream, err := new(net.Dialer).DialContext(t.Context(), "tcp", host)
			if err != nil {
				client.Close()
				continue
			}
			work.Go(func() { forward(client, upstream) })
			work.Go(func() { forward(upstream, client) })
		}
	})
	address.Host = listener.Addr().String()
	return address
}
