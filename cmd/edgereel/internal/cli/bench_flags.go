package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"path/filepath"
	"syscall"
	"text/tabwriter"
	"time"

	"github.com/edgereel/edgereel/chaos/trio"
	"github.com/edgereel/edgereel/cmd/edgereel/internal/bench"
	"github.com/edgereel/edgereel/cmd/edgereel/internal/cputime"
	"github.com/edgereel/edgereel/cmd/edgereel/internal/heap"
)

// Limits of the benchmarks: more would measure this machine's memory.
const (
	maxBenchClients = 100_000
	maxBenchShards  = 64
	maxBenchSeconds = 3600
	maxBenchRTTMS   = 2000
)

// benchFlags are what the benchmarks of a cluster have in common.
type benchFlags struct {
	Parent string  `name:"data" help:"Make the temporary folder in DIR; it is removed at the end." placeholder:"DIR" type:"existingdir"`
	Log    string  `help:"Write what the nodes log to FILE." placeholder:"FILE" type:"path"`
	RTT    float64 `help:"Round trip between any two nodes in milliseconds, made by each node's own packet layer." placeholder:"MS"`
	JSON   bool    `help:"Print JSON, see docs/cli-json.md."`
}

// cluster checks the flags and opens the log, which end closes.
func (f *benchFlags) cluster(store string, std *streams) (cfg bench.ClusterConfig, end func() error, err error) {
	if f.RTT < 0 || f.RTT > maxBenchRTTMS {
		return cfg, nil, usage("--rtt is between 0 and %d milliseconds", maxBenchRTTMS)
	}
	cfg = bench.ClusterConfig{
		Store: store, RTT: time.Duration(f.RTT * float64(time.Millisecond)), Progress: func(text string) { fmt.Fprintln(std.err, text) },
	}
	if cfg.Parent, err = f.place(); err == nil {
		cfg.Log, end, err = createFile(f.Log)
	}
	return cfg, end, err
}

func seconds(n float64) time.Duration { return time.Duration(n * float64(time.Second)) }

// place is where temporary folders go: beside other caches, because a system's
// folder for temporary files may be in memory, where a sync costs nothing.
func (f *benchFlags) place() (string, error) {
	if f.Parent != "" {
		return f.Parent, nil
	}
	base, err := os.UserCacheDir()
	if err != nil {
		return "", nil //nolint:nilerr // without a home the system's folder serves
	}
	base = filepath.Join(base, "edgereel", "bench")
	if err := os.MkdirAll(base, 0o700); err != nil {
		return "", fmt.Errorf("make a place for the benchmark: %w", err)
	}
	return base, nil
}

// inProcess runs a benchmark of three nodes in this process. It completes cfg for measure.
func (f *benchFlags) inProcess(ctx context.Context, std *streams, cfg trio.ConsensusConfig, profilePath string,
	measure func(context.Context, trio.ConsensusConfig) error,
) error {
	ctx, stop := benchContext(ctx)
	defer stop()
	cluster, endLog, err := f.cluster(cfg.Store, std)
	if err != nil {
		return err
	}
	defer heap.Room()() // three nodes have the room of one
	defer trio.Threads(cfg.Clients)()
	end, err := profile(profilePath)
	if err != nil {
		return errors.Join(err, endLog())
	}
	cfg.Parent, cfg.RTT, cfg.Log, cfg.Progress, cfg.CPU = cluster.Parent, cluster.RTT, cluster.Log, cluster.Progress, cputime.Used
	return stopped(errors.Join(measure(ctx, cfg), end(), endLog()))
}

// print prints a report: as JSON, or as one row under its head, and what was verified.
func (f *benchFlags) print(out io.Writer, report any, head, row, verified string) error {
	if f.JSON {
		return printJSON(out, report)
	}
	table := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintf(table, "%s\n%s\n", head, row)
	if err := table.Flush(); err != nil {
		return fmt.Errorf("print the figures: %w", err)
	}
	_, err := fmt.Fprintf(out, "\n%s\n", verified)
	return err
}

// createFile makes a file for writing; an empty path is nil and closes well.
func createFile(path string) (io.Writer, func() error, error) {
	if path == "" {
		return nil, func() error { return nil }, nil
	}
	file, err := os.OpenFile(path, os.O_CREATE|os.O_WRONLY|os.O_TRUNC, 0o600)
	if err != nil {
		return nil, nil, fmt.Errorf("open the log: %w", err)
	}
	return file, file.Close, nil
}

// benchContext ends with a signal, so that folders are removed.
func benchContext(ctx context.Context) (context.Context, context.CancelFunc) {
	ctx, stop := signal.NotifyContext(ctx, syscall.SIGINT, syscall.SIGTERM)
	context.AfterFunc(ctx, stop) // a second signal ends it at once
	return ctx, stop
}

// stopped gives a benchmark that was ended by hand its exit code.
func stopped(err error) error {
	if errors.Is(err, context.Canceled) {
		return &failure{ExitFailed, errors.New("stopped before the end")}
	}
	return err
}
