package main

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/edgereel/edgereel/transport"
)

// Floor holds this machine's raw disk and network latencies, which are a lower bound
// for any durable, replicated operation.
type Floor struct {
	// SyncP50MS and SyncP99MS measure a 4 KiB write to a preallocated file, followed
	// by fdatasync.
	SyncP50MS float64 `json:"sync_p50_ms"`
	SyncP99MS float64 `json:"sync_p99_ms"`
	// UDPP50US is the median round-trip time of a 256-byte datagram on loopback.
	// CallP50US is the median time of a call over the node-to-node transport (QUIC
	// with mutual TLS). CallCPUUS is the CPU time that such a call uses in the caller
	// and the server together.
	UDPP50US  float64 `json:"udp_p50_us"`
	CallP50US float64 `json:"call_p50_us"`
	CallCPUUS float64 `json:"call_cpu_us"`
}

// measureFloor measures the machine's raw disk and network latencies. Each measurement
// runs for the duration d.
func measureFloor(ctx context.Context, d time.Duration, dir string) (*Floor, error) {
	f := &Floor{}
	syncs, err := syncTimes(ctx, d, dir)
	if err != nil {
		return nil, fmt.Errorf("measure syncs: %w", err)
	}
	f.SyncP50MS, f.SyncP99MS = percentileMS(syncs, 50), percentileMS(syncs, 99)
	datagrams, err := udpTimes(ctx, d)
	if err != nil {
		return nil, fmt.Errorf("measure datagrams: %w", err)
	}
	f.UDPP50US = 1e3 * percentileMS(datagrams, 50)
	cpu := ownCPU()
	calls, err := callTimes(ctx, d)
	if err != nil {
		return nil, fmt.Errorf("measure calls over QUIC: %w", err)
	}
	f.CallP50US, f.CallCPUUS = 1e3*percentileMS(calls, 50), float64((ownCPU()-cpu).Microseconds())/float64(len(calls))
	return f, nil
}

// repeated calls fn in a loop for the duration d and returns the sorted latencies.
func repeated(ctx context.Context, d time.Duration, fn func() error) ([]time.Duration, error) {
	var times []time.Duration
	for end := time.Now().Add(d); time.Now().Before(end) && ctx.Err() == nil; {
		began := time.Now()
		if err := fn(); err != nil {
			return nil, err
		}
		times = append(times, time.Since(began))
	}
	if len(times) == 0 {
		return nil, errors.Join(errors.New("no operation completed in time"), ctx.Err())
	}
	slices.Sort(times)
	return times, ctx.Err()
}

// floorFile is the size of the test file, equal to one Raft log segment. Writes wrap
// around at its end.
const floorFile = 64 << 20

func syncTimes(ctx context.Context, d time.Duration, dir string) ([]time.Duration, error) {
	file, err := os.Create(filepath.Join(dir, "floor"))
	if err != nil {
		return nil, err
	}
	defer func() { _ = os.Remove(file.Name()); _ = file.Close() }()
	page := make([]byte, 1<<20)
	for at := int64(0); at < floorFile; at += int64(len(page)) {
		if _, err := file.WriteAt(page, at); err != nil {
			return nil, err
		}
	}
	if err := file.Sync(); err != nil {
		return nil, err
	}
	at := int64(0)
	return repeated(ctx, d, func() error {
		at = (at + 4096) % floorFile
		if _, err := file.WriteAt(page[:4096], at); err != nil {
			return err
		}
		return syncData(file)
	})
}

func udpTimes(ctx context.Context, d time.Duration) ([]time.Duration, error) {
	echo, err := net.ListenPacket("udp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	defer func() { _ = echo.Close() }()
	go func() {
		b := make([]byte, 512)
		for {
			n, from, err := echo.ReadFrom(b)
			if err != nil {
				return
			}
			_, _ = echo.WriteTo(b[:n], from)
		}
	}()
	conn, err := net.Dial("udp", echo.LocalAddr().String())
	if err != nil {
		return nil, err
	}
	defer func() { _ = conn.Close() }()
	b := make([]byte, 256)
	return repeated(ctx, d, func() error {
		_ = conn.SetDeadline(time.Now().Add(time.Second))
		if _, err := conn.Write(b); err != nil {
			return err
		}
		_, err := conn.Read(b)
		return err
	})
}

// callTimes measures the latency of echo calls over the node-to-node transport.
func callTimes(ctx context.Context, d time.Duration) (_ []time.Duration, err error) {
	now := time.Now()
	ca, err := transport.NewAuthority(transport.AuthorityConfig{Cluster: "floor", NotBefore: now.Add(-time.Hour), NotAfter: now.Add(time.Hour)})
	if err != nil {
		return nil, err
	}
	addrs := map[string]string{}
	var callers []*transport.RPC
	for _, name := range []string{"a", "b"} {
		issued, err := ca.Issue(transport.IssueConfig{
			Identity:  transport.Identity{Cluster: "floor", Region: "r", Node: name, Role: transport.RoleNode},
			NotBefore: now.Add(-time.Hour), NotAfter: now.Add(time.Hour),
		})
		if err != nil {
			return nil, err
		}
		creds, err := issued.Credentials(nil)
		if err != nil {
			return nil, err
		}
		socket, err := transport.ListenUDP("127.0.0.1:0")
		if err != nil {
			return nil, err
		}
		endpoint, err := transport.NewEndpoint(transport.EndpointConfig{PacketConn: socket, Credentials: creds})
		if err != nil {
			return nil, err
		}
		addrs[name] = endpoint.Addr().String()
		mesh, err := transport.NewMesh(transport.MeshConfig{Endpoint: endpoint, Resolve: func(node string) (string, error) { return addrs[node], nil }})
		if err != nil {
			return nil, errors.Join(err, endpoint.Close())
		}
		rpc, err := transport.NewRPC(transport.RPCConfig{Mesh: mesh, Handler: func(_ context.Context, _ transport.Identity, _ string, body []byte) ([]byte, error) {
			return body, nil
		}})
		if err != nil {
			return nil, errors.Join(err, mesh.Close(), endpoint.Close())
		}
		callers = append(callers, rpc)
		running, cancel := context.WithCancel(ctx)
		ended := make(chan struct{})
		go func() { _ = endpoint.Run(running); close(ended) }()
		defer func() {
			_ = mesh.Close()
			cancel()
			<-ended
		}()
	}
	body := make([]byte, 256)
	return repeated(ctx, d, func() error {
		_, err := callers[0].Call(ctx, "b", "echo", body)
		return err
	})
}
