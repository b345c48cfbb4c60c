package main

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/url"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/server/v3/embed"
	"go.uber.org/zap"
)

const childMember = "child-etcd"

// valueSize is the size of a put's value. It matches etcd's own benchmark and is close
// to the size of a wallet operation.
const valueSize = 256

// memberFlags configures one etcd member.
type memberFlags struct {
	Name, Dir, Cluster, Peer, Client string
}

// config returns etcd's default configuration with a larger storage quota and logging
// silenced.
func (m *memberFlags) config() (*embed.Config, error) {
	cfg := embed.NewConfig()
	cfg.Name, cfg.Dir, cfg.InitialCluster = m.Name, m.Dir, m.Cluster
	cfg.LogLevel = "fatal"
	cfg.QuotaBackendBytes = 8 << 30
	peer, err := url.Parse(m.Peer)
	if err != nil {
		return nil, err
	}
	client, err := url.Parse(m.Client)
	if err != nil {
		return nil, err
	}
	cfg.ListenPeerUrls, cfg.AdvertisePeerUrls = []url.URL{*peer}, []url.URL{*peer}
	cfg.ListenClientUrls, cfg.AdvertiseClientUrls = []url.URL{*client}, []url.URL{*client}
	return cfg, nil
}

// members returns the configuration of three members on free ports.
func members(dir string) ([]memberFlags, error) {
	var all []memberFlags
	var cluster []string
	for i := range 3 {
		ports, err := freePorts(2)
		if err != nil {
			return nil, err
		}
		m := memberFlags{
			Name: fmt.Sprintf("m%d", i), Dir: filepath.Join(dir, fmt.Sprintf("etcd%d", i)),
			Peer: fmt.Sprintf("http://127.0.0.1:%d", ports[0]), Client: fmt.Sprintf("http://127.0.0.1:%d", ports[1]),
		}
		cluster = append(cluster, m.Name+"="+m.Peer)
		all = append(all, m)
	}
	for i := range all {
		all[i].Cluster = strings.Join(cluster, ",")
	}
	return all, nil
}

// freePorts returns n unused TCP ports. The ports are not reserved, so the measurement
// fails if another process takes one of them first.
func freePorts(n int) ([]int, error) {
	var ports []int
	for range n {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			return nil, err
		}
		defer func() { _ = l.Close() }()
		ports = append(ports, l.Addr().(*net.TCPAddr).Port) //nolint:forcetypeassert // TCP
	}
	return ports, nil
}

// memberChild runs one etcd member until it receives a signal or its parent exits.
func memberChild(args []string) error {
	var m memberFlags
	if err := json.Unmarshal([]byte(args[0]), &m); err != nil {
		return err
	}
	cfg, err := m.config()
	if err != nil {
		return err
	}
	e, err := embed.StartEtcd(cfg)
	if err != nil {
		return err
	}
	defer e.Close()
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM, syscall.SIGINT)
	defer stop()
	gone := make(chan struct{})
	go func() {
		_, _ = io.Copy(io.Discard, os.Stdin) // returns when the parent exits
		close(gone)
	}()
	select {
	case <-e.Server.ReadyNotify():
		fmt.Println("ready")
	case err := <-e.Err():
		return err
	case <-ctx.Done():
		return nil
	}
	select {
	case <-ctx.Done():
	case <-gone:
	case err := <-e.Err():
		return err
	}
	return nil
}

// etcd runs three members as separate processes. The clients run in this process and
// call the leader over gRPC, as in etcd's documented benchmarks.
type etcd struct{ cas bool }

func (s etcd) turn(ctx context.Context, o *options, dir string) (_ Sample, err error) {
	dir, err = os.MkdirTemp(dir, "etcd-*")
	if err != nil {
		return Sample{}, err
	}
	defer func() { _ = os.RemoveAll(dir) }()
	all, err := members(dir)
	if err != nil {
		return Sample{}, err
	}
	processes, err := startMembers(all)
	defer func() { err = errors.Join(err, stopAll(processes)) }()
	if err != nil {
		return Sample{}, err
	}
	conns, err := s.connect(ctx, o, all)
	defer func() {
		for _, c := range conns {
			_ = c.Close()
		}
	}()
	if err != nil {
		return Sample{}, err
	}
	revisions := make([]int64, o.clients)
	value := strings.Repeat("v", valueSize)
	work := func(ctx context.Context, client int, n uint64) error {
		c := conns[client%len(conns)]
		if !s.cas {
			_, err := c.Put(ctx, fmt.Sprintf("wallet-%08d", client), value)
			return err
		}
		key := fmt.Sprintf("wallet-%08d", client)
		r, err := c.Txn(ctx).If(clientv3.Compare(clientv3.ModRevision(key), "=", revisions[client])).Then(clientv3.OpPut(key, value)).Commit()
		if err != nil {
			return err
		}
		if !r.Succeeded {
			return fmt.Errorf("wallet %d was changed by somebody else", client)
		}
		revisions[client] = r.Header.Revision
		return nil
	}
	return sampled(ctx, o, func() (time.Duration, error) { return cpuOf(processes) }, work)
}

// connect opens connections to the leader.
func (etcd) connect(ctx context.Context, o *options, all []memberFlags) ([]*clientv3.Client, error) {
	leader := all[0].Client
	for _, m := range all {
		c, err := dial(m.Client)
		if err != nil {
			return nil, err
		}
		status, err := c.Status(ctx, m.Client)
		_ = c.Close()
		if err != nil {
			return nil, fmt.Errorf("ask %s for the leader: %w", m.Name, err)
		}
		if status.Leader == status.Header.MemberId {
			leader = m.Client
		}
	}
	var conns []*clientv3.Client
	for range min(o.etcdConns, o.clients) {
		c, err := dial(leader)
		if err != nil {
			return conns, err
		}
		conns = append(conns, c)
	}
	return conns, nil
}

func dial(endpoint string) (*clientv3.Client, error) {
	return clientv3.New(clientv3.Config{Endpoints: []string{endpoint}, DialTimeout: 5 * time.Second, Logger: zap.NewNop()})
}

// startMembers starts processes and waits until all are ready.
func startMembers(all []memberFlags) ([]*exec.Cmd, error) {
	self, err := os.Executable()
	if err != nil {
		return nil, err
	}
	var processes []*exec.Cmd
	var outs []io.Reader
	for _, m := range all {
		text, err := json.Marshal(m)
		if err != nil {
			return processes, err
		}
		cmd := exec.Command(self, childMember, string(text)) //nolint:noctx // stopped by stopAll
		cmd.Stderr = os.Stderr
		if _, err := cmd.StdinPipe(); err != nil {
			return processes, err
		}
		out, err := cmd.StdoutPipe()
		if err != nil {
			return processes, err
		}
		if err := cmd.Start(); err != nil {
			return processes, err
		}
		processes, outs = append(processes, cmd), append(outs, out)
	}
	for _, out := range outs {
		if line, err := bufio.NewReader(out).ReadString('\n'); err != nil {
			return processes, fmt.Errorf("an etcd member did not start: %q: %w", line, err)
		}
	}
	return processes, nil
}

// stopAll terminates the processes and waits for them to exit.
func stopAll(processes []*exec.Cmd) error {
	for _, p := range processes {
		_ = p.Process.Signal(syscall.SIGTERM)
	}
	var errs []error
	for _, p := range processes {
		timer := time.AfterFunc(20*time.Second, func() { _ = p.Process.Kill() })
		if err := p.Wait(); err != nil {
			errs = append(errs, fmt.Errorf("process %d: %w", p.Process.Pid, err))
		}
		timer.Stop()
	}
	return errors.Join(errs...)
}
