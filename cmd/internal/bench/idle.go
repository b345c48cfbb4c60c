package bench

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/edgereel/edgereel/cmd/internal/cputime"
	"github.com/edgereel/edgereel/internal/wait"
)

// IdleConfig describes a measurement of three idle nodes.
type IdleConfig struct {
	// Binary is the path of an edgereel binary.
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

// Idle creates a cluster on loopback as an administrator would, and measures its nodes.
func Idle(ctx context.Context, cfg IdleConfig) (r *IdleReport, err error) {
	cfg.Progress("starting three nodes")
	err = withPlanCluster(ctx, cfg.Binary, "", cfg.Shards, func(ctx context.Context, c *planCluster) (err error) {
		r, err = cfg.measure(ctx, c.nodes)
		return err
	})
	return r, err
}

func (cfg IdleConfig) measure(ctx context.Context, nodes []planNode) (*IdleReport, error) {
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

func (n planNode) addTo(ctx context.Context, r *IdleReport, share float64) error {
	metrics, err := n.get(ctx, "/metrics")
	if err != nil {
		return err
	}
	_, value, _ := strings.Cut(metrics, "\ngo_goroutines ")
	var goroutines float64
	if _, err := fmt.Sscan(value, &goroutines); err != nil {
		return fmt.Errorf("read go_goroutines: %w", err)
	}
	journals, err := os.ReadDir(filepath.Join(n.dir, "data", "journal"))
	if err != nil {
		return err
	}
	r.Shards = len(journals)
	r.Goroutines += share * goroutines
	r.PeakMemoryMiB += share * peakMemoryMiB(n.pid)
	size, err := treeBytes(filepath.Join(n.dir, "data"))
	r.DiskMiB += share * float64(size) / (1 << 20)
	return err
}
