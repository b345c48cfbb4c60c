package transport

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edgereel/edgereel/internal/stall"
	"github.com/edgereel/edgereel/transport/simnet"
)

// slowLink joins a client to a server that has blobs, and that echoes every call except "hang".
type slowLink struct {
	network *simnet.Network
	server  *Endpoint
	bulk    *Bulk
	rpc     *RPC
}

const slowRTT = 300 * time.Millisecond

func newSlowLink(t *testing.T, loss float64, blobs map[[32]byte][]byte) (l slowLink) {
	t.Helper()
	l.network = simnet.New(simnet.Config{Rand: rand.New(rand.NewPCG(1, 2)), Default: simnet.Path{Delay: slowRTT / 2, Loss: loss, BandwidthMbit: 2}})
	t.Cleanup(func() { l.network.Close() })
	resolve := func(node string) (string, error) { return fmt.Sprintf("%s:%d", l.network.AddHost(node), simPort), nil }
	echo := func(ctx context.Context, _ Identity, method string, body []byte) ([]byte, error) {
		if method == "hang" {
			<-ctx.Done()
		}
		return body, nil
	}
	ca := newTestCA(t, "sim")
	for _, name := range []string{"server", "client"} {
		socket, err := l.network.ListenPacket(name, simPort)
		if err != nil {
			t.Fatal(err)
		}
		e := endpoint(t, EndpointConfig{PacketConn: socket, Credentials: ca.credentials(name, RoleNode), MeshIdleTimeout: 3 * time.Second, HandshakeTimeout: 3 * time.Second})
		mesh, err := NewMesh(MeshConfig{Endpoint: e, Resolve: resolve})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { mesh.Close() })
		if l.bulk, err = NewBulk(BulkConfig{Mesh: mesh, Source: &shelf{blobs}, Connections: 2}); err != nil {
			t.Fatal(err)
		}
		if l.rpc, err = NewRPC(RPCConfig{Mesh: mesh, Handler: echo, MaxCallTime: 5 * time.Second, TransferMethods: []string{"file"}}); err != nil {
			t.Fatal(err)
		}
		if run(t, e); name == "server" {
			l.server = e
		}
	}
	return l
}

func (l slowLink) conns() []*Conn {
	l.server.mu.Lock()
	defer l.server.mu.Unlock()
	return l.server.conns.All()
}

// Each range takes about a minute, and so it outlasts several connections in the second run.
func TestSlowLink_BulkSendsItsBytesOnce(t *testing.T) {
	blob, digest := randomBlob(4 << 20)
	for _, breaks := range []int{0, 8} {
		synctest.Test(t, func(t *testing.T) {
			l := newSlowLink(t, 0.02, map[[32]byte][]byte{digest: blob})
			for i := range breaks {
				time.AfterFunc(time.Duration(i+1)*7*time.Second, func() {
					for _, conn := range l.conns() {
						conn.Close(codeDone, "broken by the test")
					}
				})
			}
			got := &collect{t: t}
			if err := l.bulk.Fetch(t.Context(), "server", digest, 0, got.take); err != nil || !bytes.Equal(got.data, blob) {
				t.Fatalf("%d breaks: got %d bytes and %v", breaks, len(got.data), err)
			}
			if sent := l.network.SentBytes("server", "client"); sent > uint64(len(blob))*5/4 {
				t.Errorf("%d breaks: sent %d bytes for %d", breaks, sent, len(blob))
			}
		})
	}
}

func TestSlowLink_SmallBlobsShareAConnection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		blob, digest := randomBlob(100)
		l := newSlowLink(t, 0, map[[32]byte][]byte{digest: blob})
		for i := range 3 {
			began := time.Now()
			err := l.bulk.Fetch(t.Context(), "server", digest, 0, (&collect{t: t}).take)
			if took := time.Since(began); err != nil || i > 0 && took >= 3*slowRTT {
				t.Errorf("fetch %d took %s: %v", i, took, err)
			}
		}
		<-time.After(3 * laneIdle)
		if open := len(l.conns()); open > 0 {
			t.Errorf("%d unused connections are still open", open)
		}
	})
}

func TestSlowLink_ACallFailsOnlyIfItStalls(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const limit = 4 * time.Second
		l := newSlowLink(t, 0.02, nil)
		call := func(method string, body []byte) ([]byte, error) {
			ctx, cancel := stall.WithTimeout(t.Context(), limit)
			defer cancel()
			return l.rpc.Call(ctx, "server", method, body)
		}
		file, _ := randomBlob(1 << 20)
		if got, err := call("file", file); err != nil || !bytes.Equal(got, file) {
			t.Errorf("got %d bytes and %v", len(got), err)
		}
		if _, err := call("hang", nil); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("a call without a response returned %v", err)
		}
	})
}

func TestSlowLink_TransfersNoticeADeadPeerTogether(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l, began := newSlowLink(t, 1, nil), time.Now()
		var calls sync.WaitGroup
		for range 5 * transferConnections {
			calls.Go(func() {
				_, err := l.rpc.Call(t.Context(), "server", "file", nil)
				if failed, ok := errors.AsType[*CallError](err); !ok || failed.Sent || time.Since(began) > 6*time.Second {
					t.Errorf("after %s: %v", time.Since(began), err)
				}
			})
		}
		calls.Wait()
	})
}
