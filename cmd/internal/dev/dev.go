package dev

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/edgereel/edgereel/internal/filelock"
	"github.com/edgereel/edgereel/node/config"
)

// defaultReadyTimeout is generous, because a node that exits fails the start at once.
const defaultReadyTimeout = 3 * time.Minute

// Options holds the flags of the dev command, and settings for tests and benchmarks.
type Options struct {
	Data      string `help:"Store the cluster in DIR and reuse it on later runs. By default, a temporary directory is used and removed on exit." placeholder:"DIR" type:"path"`
	Shards    int    `help:"Number of shards in a new cluster (default 3)." placeholder:"N"`
	Fresh     bool   `help:"Delete the dev cluster in the --data directory and create a new one. All balances are lost."`
	BasePort  int    `help:"First of six consecutive ports. By default, free ports are chosen and saved in the --data directory." placeholder:"N"`
	WebPort   int    `help:"Port of the play page and the console. By default, a free port is chosen." placeholder:"N"`
	Restart   bool   `help:"Restart a node automatically if it exits, instead of printing the command to restart it."`
	RTT       string `help:"Emulated round-trip times between regions, such as eu-west/us-east=80ms,eu-west/ap-south=120ms. Only traffic between nodes is delayed. Pairs that are not listed get no delay." placeholder:"PAIR=TIME,..."`
	Reports   bool   `help:"Run the analytics service, with SQLite." default:"true" negatable:""`
	Analytics string `help:"Add the sinks in this configuration file to the analytics service." placeholder:"FILE" type:"path"`
	Jackpot   bool   `help:"Give the built-in games of a new cluster a progressive jackpot." default:"true" negatable:""`
	Seamless  bool   `help:"Play as a brand whose balances are kept by a sandbox of a casino's wallet server."`

	Wallet OwnWallet `embed:"" prefix:"wallet-"`
	// Front, if not nil, puts a proxy in front of each node. Peers and clients then
	// use the proxy's address.
	Front Front `kong:"-"`
	// Store is the Raft log backend for new data directories. Empty selects the
	// default.
	Store string `kong:"-"`
	// Configure, if not nil, changes each node's configuration before it is written.
	Configure func(*config.Config) `kong:"-"`
	// RestartDelay lengthens the time for which Restart leaves a node down.
	RestartDelay time.Duration `kong:"-"`
	// NoBackup turns the continuous backup off.
	NoBackup bool `kong:"-"`
	// Quiet prevents this cluster from becoming the default cluster of other commands.
	Quiet bool `kong:"-"`
	// ReadyTimeout limits the startup time. Zero means three minutes.
	ReadyTimeout time.Duration `kong:"-"`
	// Out receives the output. If it is nil, standard output is used.
	Out io.Writer `kong:"-"`
	// Executable is the binary that runs the nodes. Empty means the current binary.
	Executable string `kong:"-"`
}

// Run starts the cluster, prints its events and stops it when ctx is done. It returns
// an error if the cluster fails to become ready.
func Run(ctx context.Context, o Options) error {
	o.ReadyTimeout = cmp.Or(o.ReadyTimeout, defaultReadyTimeout)
	if o.Out == nil {
		o.Out = os.Stdout
	}
	if o.Executable == "" {
		executable, err := os.Executable()
		if err != nil {
			return fmt.Errorf("find the current binary: %w", err)
		}
		o.Executable = executable
	}
	rtt, err := parseRTT(o.RTT)
	if err != nil {
		return err
	}
	folder, err := openFolder(o, time.Now())
	if err != nil {
		return err
	}
	keep, err := runIn(ctx, folder.dir, o, rtt)
	return errors.Join(err, folder.close(keep))
}

// runIn runs the cluster in dir. keep is true if the directory should be preserved
// because its logs explain the error.
func runIn(ctx context.Context, dir string, o Options, rtt []roundTrip) (keep bool, err error) {
	began := time.Now()
	o.Jackpot = o.Jackpot && missing(filepath.Join(dir, stateFile)) // an existing cluster keeps its settings
	w, err := listenWeb(ctx, o.WebPort)
	if err != nil {
		return false, err
	}
	defer w.close()
	analytics, err := layout{dir: dir}.prepareAnalytics(o)
	if err != nil {
		return false, err
	}
	ownWallet, err := o.Wallet.settings(ctx)
	if err != nil {
		return false, err
	}
	// The state marks the directory as a sandbox's, so it must be the first file in it.
	if err := (&layout{dir: dir}).loadState(o.BasePort, o.Shards); err != nil {
		return false, err
	}
	casino, err := startSandbox(ctx, dir, o.Seamless)
	if err != nil {
		return false, err
	}
	defer casino.close()
	l, err := prepare(dir, o.BasePort, o.Shards, began, network{rtt: rtt, front: o.Front}, func(node *config.Config) {
		node.Storage.Log = o.Store
		node.Analytics = analytics
		node.SeamlessWallets = append(casino.settings(), ownWallet...)
		node.Browser.GamesURL = w.gamesOrigin()
		if o.NoBackup {
			node.Backup = config.Backup{}
		}
		if o.Configure != nil {
			o.Configure(node)
		}
	})
	if err != nil {
		return false, err
	}
	if err := checkPorts(l.state.Ports); err != nil {
		return false, fmt.Errorf("%w\nstop the process that uses the port, or choose other ports with --base-port", err)
	}
	c := newCluster(o, l)
	c.casino = casino
	defer c.close()
	defer w.close() // the pages must stop before the cluster does
	if err := c.getReady(ctx); err != nil {
		if ctx.Err() != nil {
			return false, nil // interrupted by the user during startup
		}
		return true, fmt.Errorf("the cluster did not become ready: %w\nlogs: %s", err, filepath.Join(dir, "nodes", "*", "node.log"))
	}
	w.serve(l.regions, l.Roots(), demo{Players: c.file.Players, Token: c.file.OperatorToken}, c)
	stopAnalytics := c.startAnalytics(ctx)
	defer stopAnalytics()
	c.showGuide(time.Since(began), w)
	c.watch(ctx)
	return false, nil
}

// folder is the data directory, locked by this process.
type folder struct {
	dir       string
	temporary bool
	lock      *os.File
}

const lockFile = "dev.lock"

func openFolder(o Options, now time.Time) (*folder, error) {
	f := &folder{dir: o.Data}
	if o.Data == "" {
		if err := f.makeTemporary(now); err != nil {
			return nil, err
		}
	}
	dir, err := filepath.Abs(f.dir)
	if err == nil {
		err = os.MkdirAll(dir, 0o700)
	}
	if err != nil {
		return nil, fmt.Errorf("create data directory: %w", err)
	}
	if err := refuseForeign(dir); err != nil {
		return nil, err
	}
	f.dir = dir
	if f.lock, err = takeLock(dir); err != nil {
		return nil, err
	}
	if o.Fresh && !f.temporary {
		if err := empty(dir); err != nil {
			return nil, errors.Join(err, f.lock.Close())
		}
	}
	return f, nil
}

func takeLock(dir string) (*os.File, error) {
	file, err := os.OpenFile(filepath.Join(dir, lockFile), os.O_CREATE|os.O_RDWR, 0o600)
	if err != nil {
		return nil, fmt.Errorf("lock data directory: %w", err)
	}
	if filelock.Try(file) != nil {
		return nil, errors.Join(fmt.Errorf("%s is in use by another dev cluster; stop it or choose another --data", dir), file.Close())
	}
	return file, nil
}

// makeTemporary creates a directory that is removed on exit. It also removes
// directories left by killed runs.
func (f *folder) makeTemporary(now time.Time) error {
	base, err := os.UserCacheDir()
	if err != nil {
		base = os.TempDir()
	}
	base = filepath.Join(base, "edgereel", "dev")
	if err := os.MkdirAll(base, 0o700); err != nil {
		return fmt.Errorf("create data directory: %w", err)
	}
	sweep(base, now)
	f.temporary = true
	if f.dir, err = os.MkdirTemp(base, "run-*"); err != nil {
		return fmt.Errorf("create data directory: %w", err)
	}
	return nil
}

// sweep removes temporary directories that no process has locked. It skips recently
// created directories, because their owner may not have taken the lock yet.
func sweep(base string, now time.Time) {
	entries, err := os.ReadDir(base)
	if err != nil {
		return
	}
	for _, entry := range entries {
		info, err := entry.Info()
		if err != nil || !entry.IsDir() || !strings.HasPrefix(entry.Name(), "run-") || now.Sub(info.ModTime()) < time.Minute {
			continue
		}
		dir := filepath.Join(base, entry.Name())
		if file, err := takeLock(dir); err == nil {
			_ = os.RemoveAll(dir) // it will be tried again by the next run
			_ = file.Close()
		}
	}
}

// close releases the lock. It also removes a temporary directory unless keep is true.
func (f *folder) close(keep bool) error {
	var err error
	if f.temporary && !keep {
		err = os.RemoveAll(f.dir)
	}
	if closed := f.lock.Close(); err == nil {
		err = closed
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("close data directory: %w", err)
	}
	return nil
}
