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

	"github.com/edgereel/edgereel/internal/provision"
)

// Options are the flags of the verb and what a test replaces.
type Options struct {
	Data     string `help:"Keep everything in DIR and go on from there next time; without it a temporary folder is used and removed at the end." placeholder:"DIR" type:"path"`
	Fresh    bool   `help:"Begin anew in the folder given with --data. Its balances are lost."`
	BasePort int    `help:"First of six ports; without it free ones are chosen, and kept with --data." placeholder:"N"`
	WebPort  int    `help:"Port of the play page and the console; without it a free one is chosen." placeholder:"N"`
	Restart  bool   `help:"Start a node again after it ended, instead of showing how."`
	RTT      string `help:"Round trips between regions, made by each node's own packet layer: eu-west/us-east=80ms,eu-west/ap-south=120ms. Only what nodes send each other is late; pairs that are not named are as near as this machine allows." placeholder:"PAIR=TIME,..."`
	// Front gives a node another address than the one it listens on, that of a
	// proxy, for everybody else. Nil gives none.
	Front Front `kong:"-"`
	// Store is the kind of log of new data folders; empty is the default's.
	Store string `kong:"-"`
	// Quiet leaves the last dev that other verbs fall back to as it is.
	Quiet bool `kong:"-"`
	// ReadyTimeout bounds the start; 0 is 60 s.
	ReadyTimeout time.Duration `kong:"-"`
	// Out takes what is shown; nil is standard output.
	Out io.Writer `kong:"-"`
	// Executable is this program; empty is the running one.
	Executable string `kong:"-"`
}

// Run starts the cluster, shows how it goes and stops it when ctx ends. Then it
// returns nil, unless the cluster never became ready.
func Run(ctx context.Context, o Options) error {
	o.ReadyTimeout = cmp.Or(o.ReadyTimeout, time.Minute)
	if o.Out == nil {
		o.Out = os.Stdout
	}
	if o.Executable == "" {
		executable, err := os.Executable()
		if err != nil {
			return fmt.Errorf("find this program: %w", err)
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

// runIn runs the cluster in a folder. keep says that its logs are needed to
// understand the error.
func runIn(ctx context.Context, dir string, o Options, rtt []roundTrip) (keep bool, err error) {
	began := time.Now()
	l, err := prepare(dir, o.BasePort, began, network{rtt: rtt, front: o.Front}, o.Store)
	if err != nil {
		return false, err
	}
	if err := checkPorts(l.state.Ports); err != nil {
		return false, fmt.Errorf("%w\nstop what uses it, or choose others with --base-port", err)
	}
	w, err := listenWeb(ctx, o.WebPort)
	if err != nil {
		return false, err
	}
	c := newCluster(o, l)
	defer c.close()
	defer w.close()
	if err := c.getReady(ctx); err != nil {
		if ctx.Err() != nil {
			return false, nil // stopped by hand while starting
		}
		return true, fmt.Errorf("the cluster did not get ready: %w\nlogs: %s", err, filepath.Join(dir, "nodes", "*", "node.log"))
	}
	w.serve(l.regions, l.Roots(), demo{Players: c.file.Players, Token: c.file.OperatorToken}, c)
	c.showGuide(time.Since(began), w.link())
	c.watch(ctx)
	return false, nil
}

// folder is the data folder, locked for this process.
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
		return nil, fmt.Errorf("make data folder: %w", err)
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
		return nil, fmt.Errorf("lock data folder: %w", err)
	}
	if !lock(file) {
		return nil, errors.Join(fmt.Errorf("%s is in use by another dev; stop that one or choose another --data", dir), file.Close())
	}
	return file, nil
}

// empty removes what a dev made, and nothing else.
func empty(dir string) error {
	err := errors.Join(os.RemoveAll(filepath.Join(dir, stateFile)), os.RemoveAll(filepath.Join(dir, "cluster.json")), provision.Folder(dir).Remove())
	if err != nil {
		return fmt.Errorf("empty data folder: %w", err)
	}
	return nil
}

// makeTemporary makes a folder that is removed at the end, and removes those
// of runs that were killed.
func (f *folder) makeTemporary(now time.Time) error {
	base, err := os.UserCacheDir()
	if err != nil {
		base = os.TempDir()
	}
	base = filepath.Join(base, "edgereel", "dev")
	if err := os.MkdirAll(base, 0o700); err != nil {
		return fmt.Errorf("make data folder: %w", err)
	}
	sweep(base, now)
	f.temporary = true
	if f.dir, err = os.MkdirTemp(base, "run-*"); err != nil {
		return fmt.Errorf("make data folder: %w", err)
	}
	return nil
}

// sweep removes temporary folders that no process holds. A young one may be
// about to be locked.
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

// close removes a temporary folder unless it is needed.
func (f *folder) close(keep bool) error {
	var err error
	if f.temporary && !keep {
		err = os.RemoveAll(f.dir)
	}
	if closed := f.lock.Close(); err == nil {
		err = closed
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("close data folder: %w", err)
	}
	return nil
}
