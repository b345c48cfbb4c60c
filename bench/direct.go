package main

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/server/v3/embed"
)

const childDirect = "child-etcd-direct"

// direct runs three etcd members and the clients in one child process. The clients
// call the leader directly, without gRPC, to match how Edgereel is measured.
type direct struct{}

func (direct) turn(ctx context.Context, o *options, dir string) (Sample, error) {
	self, err := os.Executable()
	if err != nil {
		return Sample{}, err
	}
	cmd := exec.CommandContext(ctx, self, childDirect, "--clients", strconv.Itoa(o.clients),
		"--seconds", strconv.FormatFloat(o.seconds, 'f', -1, 64), "--data", dir)
	cmd.Stderr = os.Stderr
	out, err := cmd.Output()
	if err != nil {
		return Sample{}, fmt.Errorf("measure etcd without gRPC: %w", err)
	}
	var s Sample
	return s, json.Unmarshal(out, &s)
}

func directChild(args []string) (err error) {
	var o options
	flags := flag.NewFlagSet(childDirect, flag.ContinueOnError)
	flags.IntVar(&o.clients, "clients", 1, "")
	flags.Float64Var(&o.seconds, "seconds", 1, "")
	data := flags.String("data", "", "")
	if err := flags.Parse(args); err != nil {
		return err
	}
	dir, err := os.MkdirTemp(*data, "etcd-direct-*")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	servers, err := startEmbedded(dir)
	defer func() {
		for _, e := range servers {
			e.Close()
		}
	}()
	if err != nil {
		return err
	}
	leader, err := leaderOf(servers)
	if err != nil {
		return err
	}
	value := []byte(strings.Repeat("v", valueSize))
	none := func() (time.Duration, error) { return 0, nil }
	s, err := sampled(context.Background(), &o, none, func(ctx context.Context, client int, _ uint64) error {
		_, err := leader.Server.Put(ctx, &pb.PutRequest{Key: fmt.Appendf(nil, "wallet-%08d", client), Value: value})
		return err
	})
	if err != nil {
		return err
	}
	return json.NewEncoder(os.Stdout).Encode(s)
}

func startEmbedded(dir string) ([]*embed.Etcd, error) {
	all, err := members(dir)
	if err != nil {
		return nil, err
	}
	var servers []*embed.Etcd
	for _, m := range all {
		cfg, err := m.config()
		if err != nil {
			return servers, err
		}
		e, err := embed.StartEtcd(cfg)
		if err != nil {
			return servers, err
		}
		servers = append(servers, e)
	}
	for _, e := range servers {
		select {
		case <-e.Server.ReadyNotify():
		case <-time.After(30 * time.Second):
			return servers, errors.New("an etcd member is not ready after 30 s")
		}
	}
	return servers, nil
}

func leaderOf(servers []*embed.Etcd) (*embed.Etcd, error) {
	for _, e := range servers {
		if e.Server.Leader() == e.Server.MemberID() {
			return e, nil
		}
	}
	return nil, errors.New("etcd has no leader")
}
