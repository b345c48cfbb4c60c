package transport

import (
	"bytes"
	"io"
	"math/rand/v2"
	"net"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edgereel/edgereel/transport/simnet"
)

// simRaftStreams opens one stream for each of n groups between two simulated nodes.
func simRaftStreams(t *testing.T, path simnet.Path, n int) (dialed, accepted []net.Conn) {
	t.Helper()
	c := newSimCluster(t)
	c.net.SetLink(regions[0], regions[1], path)
	a, b := c.nodes[regions[0]], c.nodes[regions[1]]
	b.mesh.RaftLayer(0)
	c.run(t)
	for group := range uint32(n) {
		layer := b.mesh.RaftLayer(group + 1)
		client, err := a.mesh.RaftLayer(group+1).Dial("us-east-1", 10*time.Second)
		if err != nil {
			t.Fatal(err)
		}
		server, err := layer.Accept()
		if err != nil {
			t.Fatal(err)
		}
		dialed, accepted = append(dialed, client), append(accepted, server)
	}
	return dialed, accepted
}

func TestSharedWritesSim_MixedSizesArriveInOrder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dialed, accepted := simRaftStreams(t, simnet.Path{Delay: 2 * time.Millisecond, Jitter: time.Millisecond, Loss: 0.02, Repeat: 0.01}, 36)
		var work sync.WaitGroup
		for i := range dialed {
			want := make([]byte, 600<<10)
			_, _ = rand.NewChaCha8([32]byte{byte(i)}).Read(want)
			work.Go(func() {
				defer dialed[i].Close()
				r := rand.New(rand.NewPCG(uint64(i), 1))
				for rest := want; len(rest) > 0; {
					part := bytes.Clone(rest[:min(len(rest), r.IntN(2<<r.IntN(16)))])
					if _, err := dialed[i].Write(part); err != nil {
						t.Error(err)
						return
					}
					clear(part)
					rest = rest[len(part):]
				}
			})
			work.Go(func() {
				if got, err := io.ReadAll(accepted[i]); err != nil || !bytes.Equal(got, want) {
					t.Errorf("group %d read %d bytes that are not those written: %v", i, len(got), err)
				}
			})
		}
		work.Wait()
	})
}
