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
	"github.com/edgereel/edgereel/cmd/internal/bench"
	"github.com/edgereel/edgereel/cmd/internal/cputime"
	"github.com/edgereel/edgereel/cmd/internal/nodecmd"
)

// Upper limits of the benchmark flags. Larger runs would be limited by the machine's
// memory.
const (
	maxBenchClients = 100_000
	maxBenchShards  = 64
	maxBenchSeconds = 3600
	maxBenchRTTMS   = 2000
)

// benchFlags are the flags shared by the cluster benchmarks.
type benchFlags struct {
	Parent string  `name:"data" help:"Create the temporary directory in DIR. It is removed at the end." placeholder:"DIR" type:"existingdir"`
	Log    string  `help:"Write the nodes' logs to FILE." placeholder:"FILE" type:"path"`
	RTT    float64 `help:"Simulated round-trip time between any two nodes, in milliseconds." placeholder:"MS"`
	JSON   bool    `help:"Print JSON, see docs/cli-json.md."`
}

// cluster validates the flags and opens the log file. The caller must call end to
// close it.
func (f *benchFlags) cluster(store string, std *streams) (cfg bench.ClusterConfig, end func() error, err error) {
	if f.RTT < 0 || f.RTT > maxBenchRTTMS {
		return cfg, nil, usage("--rtt must be between 0 and %d milliseconds", maxBenchRTTMS)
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

// place returns the directory in which benchmarks create their temporary directories.
// The default is under the user's cache directory. The system's temporary directory
// may be in memory, which would make fsync unrealistically fast.
func (f *benchFlags) place() (string, error) {
	if f.Parent != "" {
		return f.Parent, nil
	}
	base, err := os.UserCacheDir()
	if err != nil {
		return "", nil //nolint:nilerr // without a home directory, use the system's temporary directory
	}
	base = filepath.Join(base, "edgereel", "bench")
	if err := os.MkdirAll(base, 0o700); err != nil {
		return "", fmt.Errorf("create the benchmark directory: %w", err)
	}
	return base, nil
}

// inProcess fills in cfg from the flags and calls measure, which runs three nodes in
// this process.
func (f *benchFlags) inProcess(ctx context.Context, std *streams, cfg trio.ConsensusConfig, profilePath string,
	measure func(context.Context, trio.ConsensusConfig) error,
) error {
	ctx, stop := benchContext(ctx)
	defer stop()
	cluster, endLog, err := f.cluster(cfg.Store, std)
	if err != nil {
		return err
	}
	defer nodecmd.Room()() // reserve GC headroom once for all three nodes
	defer trio.Threads(cfg.Clients)()
	end, err := profile(profilePath)
	if err != nil {
		return errors.Join(err, endLog())
	}
	cfg.Parent, cfg.RTT, cfg.Log, cfg.Progress, cfg.CPU = cluster.Parent, cluster.RTT, cluster.Log, cluster.Progress, cputime.Used
	return stopped(errors.Join(measure(ctx, cfg), end(), endLog()))
}

// print prints the report as JSON if --json is set. Otherwise it prints a one-row
// table, followed by a line that says what was verified.
func (f *benchFlags) print(out io.Writer, report any, head, row, verified string) error {
	if f.JSON {
		return printJSON(out, report)
	}
	table := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintf(table, "%s\n%s\n", head, row)
	if err := table.Flush(); err != nil {
		return fmt.Errorf("print the results: %w", err)
	}
	_, err := fmt.Fprintf(out, "\n%s\n", verified)
	return err
}

// createFile creates a file and returns it with its close function. If path is empty,
// it returns a nil writer and a close function that does nothing.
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

// benchContext returns a context that SIGINT and SIGTERM cancel, so that an
// interrupted benchmark still removes its directories.
func benchContext(ctx context.Context) (context.Context, context.CancelFunc) {
	ctx, stop := signal.NotifyContext(ctx, syscall.SIGINT, syscall.SIGTERM)
	context.AfterFunc(ctx, stop) // a second signal terminates the process
	return ctx, stop
}

// stopped turns the cancellation of a benchmark into a failure with exit code 1.
func stopped(err error) error {
	if errors.Is(err, context.Canceled) {
		return &failure{ExitFailed, errors.New("interrupted before completion")}
	}
	return err
}
