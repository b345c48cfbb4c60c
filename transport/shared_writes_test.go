package transport

import (
	"bytes"
	"errors"
	"io"
	"net"
	"os"
	"runtime"
	"sync"
	"testing"
	"time"
)

// raftStreams opens one stream for each of n groups between two nodes.
func raftStreams(t *testing.T, n int) (dialed, accepted []net.Conn) {
	t.Helper()
	ca, addrs := newTestCA(t, "test"), &book{}
	a, b := meshNode(t, ca, "a", loopback(t), addrs.resolve), meshNode(t, ca, "b", loopback(t), addrs.resolve)
	addrs.set("b", b.endpoint.Addr().String())
	b.mesh.RaftLayer(0)
	run(t, b.endpoint)
	for group := range uint32(n) {
		layer := b.mesh.RaftLayer(group + 1)
		client, err := a.mesh.RaftLayer(group+1).Dial("b", 10*time.Second)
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

func TestSharedWrites_GroupsSharePackets(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1)) // the writers are then ready together
	const groups, rounds = 8, 50
	dialed, accepted := raftStreams(t, groups)
	conn := dialed[0].(*Stream).conn.quic
	before := conn.ConnectionStats().PacketsSent
	for round := range rounds {
		var writers sync.WaitGroup
		for group, stream := range dialed {
			writers.Go(func() {
				if _, err := stream.Write([]byte{byte(group), byte(round)}); err != nil {
					t.Error(err)
				}
			})
		}
		writers.Wait()
		for group, stream := range accepted {
			var got [2]byte
			if _, err := io.ReadFull(stream, got[:]); err != nil || got != [2]byte{byte(group), byte(round)} {
				t.Fatalf("group %d read %v in round %d: %v", group, got, round, err)
			}
		}
	}
	if sent := conn.ConnectionStats().PacketsSent - before; sent > 3*rounds {
		t.Errorf("%d writes in %d rounds took %d packets", groups*rounds, rounds, sent)
	}
}

func TestSharedWrites_AStalledGroupDelaysNoOther(t *testing.T) {
	simulate(t, func(t *testing.T) {
		dialed, accepted := raftStreams(t, 2)
		var written bytes.Buffer
		for i := 0; ; i++ {
			data := bytes.Repeat([]byte{byte(i)}, maxSharedWriteBytes)
			_ = dialed[0].SetWriteDeadline(time.Now().Add(100 * time.Millisecond))
			n, err := dialed[0].Write(data)
			if written.Write(data[:n]); errors.Is(err, os.ErrDeadlineExceeded) {
				break
			} else if err != nil || written.Len() > 64<<20 {
				t.Fatalf("wrote %d bytes that nobody reads: %v", written.Len(), err)
			}
		}
		_ = dialed[0].SetWriteDeadline(time.Time{})
		last := bytes.Repeat([]byte("z"), maxSharedWriteBytes)
		var stalled sync.WaitGroup
		defer stalled.Wait()
		stalled.Go(func() {
			if _, err := dialed[0].Write(last); err != nil {
				t.Error(err)
			}
		})
		if _, err := dialed[1].Write([]byte("x")); err != nil {
			t.Error(err)
		}
		if _, err := io.ReadFull(accepted[1], make([]byte, 1)); err != nil {
			t.Error(err)
		}
		written.Write(last)
		got := make([]byte, written.Len())
		if _, err := io.ReadFull(accepted[0], got); err != nil || !bytes.Equal(got, written.Bytes()) {
			t.Errorf("the stalled group did not read what was written: %v", err)
		}
	})
}
