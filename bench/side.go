package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/edgereel/edgereel/internal/stats"
)

// side is one system under test. The system is started before each measurement and
// stopped afterwards, so that its background work does not affect the other systems.
type side interface {
	// turn measures the system for o.seconds. If it returns errAbsent, the system is
	// skipped for the rest of the run.
	turn(ctx context.Context, o *options, dir string) (Sample, error)
}

// errAbsent means that the system is not available on this machine.
var errAbsent = errors.New("not measured")

// Sample is one measurement of one system.
type Sample struct {
	OpsPerS float64 `json:"ops_per_s"`
	P50MS   float64 `json:"p50_ms"`
	P99MS   float64 `json:"p99_ms"`
	// CPUUSPerOp is the combined CPU time of servers and clients.
	CPUUSPerOp float64 `json:"cpu_us_per_op"`
	// ServerUSPerOp is the CPU time of the servers only. It is 0 if they share a
	// process with the clients.
	ServerUSPerOp float64 `json:"server_us_per_op"`
}

// named lists all systems in the order in which they are measured.
var named = []struct {
	name, what string
	side       side
}{
	{"bolt", "Edgereel: a deposit or withdrawal, log in bbolt", ours{store: "bolt"}},
	{"segments", "Edgereel: the same, segment log", ours{store: "segments"}},
	{"etcd-put", "etcd v3.7, three processes: put of 256 bytes", etcd{}},
	{"etcd-cas", "etcd v3.7, three processes: compare the revision and swap", etcd{cas: true}},
	{"etcd-direct", "etcd v3.7, three members in the clients' process, called without gRPC: put", direct{}},
	{"postgres", "PostgreSQL 15, one synchronous replica: bet and settle in one commit", &postgres{}},
}

func sideNames() []string {
	var names []string
	for _, n := range named {
		names = append(names, n.name)
	}
	return names
}

// clients runs o.clients goroutines that call work in a loop. It returns the sorted
// latencies and the length of the measured interval.
func clients(ctx context.Context, o *options, work func(ctx context.Context, client int, n uint64) error) (times []time.Duration, took time.Duration, err error) {
	var over, counts atomic.Bool
	all := make([][]time.Duration, o.clients)
	errs := make([]error, o.clients)
	var group sync.WaitGroup
	for i := range o.clients {
		group.Go(func() {
			for n := uint64(0); !over.Load(); n++ {
				began := time.Now()
				if errs[i] = work(ctx, i, n); errs[i] != nil {
					over.Store(true)
					return
				}
				if counts.Load() {
					all[i] = append(all[i], time.Since(began))
				}
			}
		})
	}
	wait := func(d time.Duration) {
		select {
		case <-time.After(d):
		case <-ctx.Done():
		}
	}
	wait(warmUp)
	probe := o.cpuAt
	if probe != nil {
		probe(true)
	}
	began := time.Now()
	counts.Store(true)
	wait(o.duration())
	counts.Store(false)
	took = time.Since(began)
	if probe != nil {
		probe(false)
	}
	over.Store(true)
	group.Wait()
	if err := errors.Join(errors.Join(errs...), ctx.Err()); err != nil {
		return nil, 0, fmt.Errorf("a client failed: %w", err)
	}
	times = slices.Concat(all...)
	slices.Sort(times)
	if len(times) == 0 {
		return nil, 0, errors.New("no operation completed in the measured time: measure for longer")
	}
	return times, took, nil
}

// warmUp is how long the load runs before measurement starts.
const warmUp = 250 * time.Millisecond

// usage tracks server and client CPU time over the measured interval.
type usage struct {
	servers                    func() (time.Duration, error)
	server, client             time.Duration
	serverBefore, clientBefore time.Duration
	failed                     error
}

func (u *usage) at(begins bool) {
	servers, err := u.servers()
	u.failed = errors.Join(u.failed, err)
	if begins {
		u.serverBefore, u.clientBefore = servers, ownCPU()
		return
	}
	u.server, u.client = servers-u.serverBefore, ownCPU()-u.clientBefore
}

func ownCPU() time.Duration {
	var r syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &r); err != nil {
		return 0
	}
	return time.Duration(r.Utime.Nano() + r.Stime.Nano())
}

// sampled calls the work function from concurrent clients and returns the throughput,
// latency and CPU time. The servers function must return the cumulative CPU time of
// the server processes.
func sampled(ctx context.Context, o *options, servers func() (time.Duration, error), work func(context.Context, int, uint64) error) (Sample, error) {
	u := &usage{servers: servers}
	probed := *o
	probed.cpuAt = u.at
	times, took, err := clients(ctx, &probed, work)
	if err = errors.Join(err, u.failed); err != nil {
		return Sample{}, err
	}
	n := float64(len(times))
	return Sample{
		OpsPerS: n / took.Seconds(), P50MS: percentileMS(times, 50), P99MS: percentileMS(times, 99),
		CPUUSPerOp: float64((u.server + u.client).Nanoseconds()) / 1e3 / n, ServerUSPerOp: float64(u.server.Nanoseconds()) / 1e3 / n,
	}, nil
}

func percentileMS(sorted []time.Duration, percent int) float64 {
	return float64(stats.Quantile(sorted, percent)) / float64(time.Millisecond)
}
