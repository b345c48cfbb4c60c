package bench

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/edgereel/edgereel/cmd/edgereel/internal/cputime"
	"github.com/edgereel/edgereel/internal/provision"
	"github.com/edgereel/edgereel/internal/wait"
)

// IdleConfig describes a measurement of three idle nodes.
type IdleConfig struct {
	// Binary is the path of an edgereel binary, v0.2.0 or later.
	Binary string
	// Shards is the plan's setting. 0 selects the binary's default.
	Shards           int
	WarmUp, Duration time.Duration
	Progress         func(string)
}

// IdleReport is the cost of an idle node, as the mean of three.
type IdleReport struct {
	Shards        int     `json:"shards"`
	CPUPercent    float64 `json:"cpu_percent"` // of one core
	PeakMemoryMiB float64 `json:"peak_memory_mib"`
	DiskMiB       float64 `json:"disk_mib"` // including preallocated files
	Goroutines    float64 `json:"goroutines"`
}

const idleReadyTimeout = 2 * time.Minute

// idleRegions are also the names of the nodes.
var idleRegions = []string{"eu-west", "us-east", "ap-south"}

type idleNode struct {
	pid            int
	data, adminURL string
}

// Idle creates a cluster on loopback as an administrator would, and measures its nodes.
func Idle(ctx context.Context, cfg IdleConfig) (_ *IdleReport, err error) {
	dir, err := os.MkdirTemp("", "edgereel-bench-*")
	if err != nil {
		return nil, fmt.Errorf("create a directory for the nodes: %w", err)
	}
	ctx, stop := context.WithCancelCause(ctx)
	var running sync.WaitGroup
	defer func() {
		stop(nil)
		running.Wait()
		err = errors.Join(err, os.RemoveAll(dir))
	}()
	port, err := cfg.initCluster(ctx, dir)
	if err != nil {
		return nil, err
	}
	cfg.Progress("starting three nodes")
	var nodes []idleNode
	for i, name := range idleRegions {
		home := filepath.Join(dir, "idle", "nodes", name)
		cmd := cfg.command(ctx, home, "node", "--config", "node.yaml")
		var log strings.Builder
		cmd.Stderr = &log
		if err := cmd.Start(); err != nil {
			return nil, err
		}
		running.Go(func() {
			err := cmd.Wait()
			stop(errors.Join(fmt.Errorf("node %s exited: %s", name, log.String()[max(0, log.Len()-2000):]), err))
		})
		nodes = append(nodes, idleNode{cmd.Process.Pid, filepath.Join(home, "data"), fmt.Sprintf("http://%s:%d", provision.Loopback, port+2*i+1)})
	}
	return cfg.measure(ctx, nodes)
}

func (cfg IdleConfig) command(ctx context.Context, dir string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, cfg.Binary, args...)
	cmd.Dir, cmd.WaitDelay = dir, time.Second
	cmd.Env = slices.DeleteFunc(cmd.Environ(), func(v string) bool { return strings.HasPrefix(v, "EDGEREEL_") })
	return cmd
}

// initCluster returns the first node's port.
func (cfg IdleConfig) initCluster(ctx context.Context, dir string) (port int, err error) {
	if port, err = provision.FreePorts(2 * len(idleRegions)); err != nil {
		return 0, err
	}
	plan := "cluster: idle\noperators: [{id: acme, jurisdiction: demo}]\nnodes:\n"
	for i, region := range idleRegions {
		plan += fmt.Sprintf("  - {node: %s, region: %[1]s, address: \"%s:%d\"}\n", region, provision.Loopback, port+2*i)
	}
	if cfg.Shards != 0 {
		plan += fmt.Sprintf("shards: %d\n", cfg.Shards)
	}
	if err := os.WriteFile(filepath.Join(dir, "plan.yaml"), []byte(plan), 0o600); err != nil {
		return 0, err
	}
	if output, err := cfg.command(ctx, dir, "cluster", "init", "--offline", "--plan", "plan.yaml", "--out", "idle").CombinedOutput(); err != nil {
		return 0, fmt.Errorf("create the cluster: %w: %s", err, output)
	}
	return port, nil
}

func (cfg IdleConfig) measure(ctx context.Context, nodes []idleNode) (*IdleReport, error) {
	for _, n := range nodes {
		if err := n.awaitReady(ctx); err != nil {
			return nil, err
		}
	}
	used := func() (sum time.Duration) {
		for _, n := range nodes {
			sum += cputime.Of(n.pid)
		}
		return sum
	}
	cfg.Progress(fmt.Sprintf("waiting %s, then measuring for %s", cfg.WarmUp, cfg.Duration))
	wait.For(ctx, cfg.WarmUp)
	before, began := used(), time.Now()
	if !wait.For(ctx, cfg.Duration) {
		return nil, context.Cause(ctx)
	}
	if before == 0 {
		return nil, errors.New("cannot read the nodes' CPU time: run this benchmark on Linux")
	}
	share := 1 / float64(len(nodes))
	r := &IdleReport{CPUPercent: 100 * share * (used() - before).Seconds() / time.Since(began).Seconds()}
	for _, n := range nodes {
		if err := n.addTo(ctx, r, share); err != nil {
			return nil, err
		}
	}
	return r, nil
}

func (n idleNode) addTo(ctx context.Context, r *IdleReport, share float64) error {
	metrics, err := n.get(ctx, "/metrics")
	if err != nil {
		return err
	}
	_, value, _ := strings.Cut(metrics, "\ngo_goroutines ")
	var goroutines float64
	if _, err := fmt.Sscan(value, &goroutines); err != nil {
		return fmt.Errorf("read go_goroutines: %w", err)
	}
	journals, err := os.ReadDir(filepath.Join(n.data, "journal"))
	if err != nil {
		return err
	}
	r.Shards = len(journals)
	r.Goroutines += share * goroutines
	r.PeakMemoryMiB += share * peakMemoryMiB(n.pid)
	return filepath.Walk(n.data, func(_ string, info fs.FileInfo, err error) error {
		if err == nil { // the node may remove a temporary file meanwhile
			r.DiskMiB += share * float64(info.Size()) / (1 << 20)
		}
		return nil
	})
}

func (n idleNode) awaitReady(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, idleReadyTimeout)
	defer cancel()
	for {
		_, err := n.get(ctx, "/readyz")
		if err == nil {
			return nil
		}
		if !wait.For(ctx, 100*time.Millisecond) {
			return fmt.Errorf("a node did not become ready: %w", errors.Join(context.Cause(ctx), err))
		}
	}
}

func (n idleNode) get(ctx context.Context, path string) (string, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, n.adminURL+path, nil)
	if err != nil {
		return "", err
	}
	req.Close = true
	res, err := http.DefaultClient.Do(req)
	if err != nil {
		return "", err
	}
	text, err := io.ReadAll(res.Body)
	if err == nil && res.StatusCode != http.StatusOK {
		err = fmt.Errorf("get %s: %s: %s", path, res.Status, text)
	}
	return string(text), errors.Join(err, res.Body.Close())
}
