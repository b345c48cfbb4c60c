package transport

import (
	"context"
	"io"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edgereel/edgereel/transport/simnet"
)

func TestPeerTraffic(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newSimCluster(t)
		from, to := c.nodes[regions[0]], c.nodes[regions[1]]
		to.endpoint.Handle(ALPNBulk, func(ctx context.Context, conn *Conn) {
			conn.serveStreams(ctx, func(s *Stream) { _, _ = io.Copy(io.Discard, s) })
		})
		c.run(t)
		send := func(loss float64) *Conn {
			c.net.SetLink(from.name, to.name, simnet.Path{Delay: 40 * time.Millisecond, Loss: loss})
			addr, _ := c.resolve(to.name)
			conn, err := from.endpoint.Dial(t.Context(), addr, ALPNBulk, WantNode(to.name))
			if err != nil {
				t.Fatal(err)
			}
			stream, err := conn.OpenStream(t.Context())
			if err == nil {
				_, err = stream.Write(make([]byte, 2e6))
			}
			if err != nil {
				t.Fatal(err)
			}
			pass(time.Second)
			return conn
		}

		send(0.02).Close(codeDone, "")
		open := send(0.02)
		got := from.endpoint.TakePeerTraffic()[to.name]
		if loss := float64(got.LostPackets) / float64(got.SentPackets); got.SentBytes < 4e6 || loss < 0.01 || loss > 0.03 || got.RTT.Round(20*time.Millisecond) != 80*time.Millisecond {
			t.Errorf("a closed and an open connection with 2%% loss: %+v", got)
		}
		if got := to.endpoint.TakePeerTraffic()[from.name]; got.SentPackets < 100 {
			t.Errorf("the accepted connections: %+v", got)
		}
		open.Close(codeDone, "")

		last := send(0)
		c.net.Down(to.name)
		<-last.Done()
		synctest.Wait()
		if got := from.endpoint.TakePeerTraffic()[to.name]; got.SentBytes < 2e6 || got.SentBytes > 3e6 || got.LostPackets != 0 || got.RTT != 0 {
			t.Errorf("a peer that died on a perfect link: %+v", got)
		}
		if got := from.endpoint.TakePeerTraffic(); len(got) != 0 {
			t.Errorf("a peer without connections is remembered: %+v", got)
		}
	})
}
