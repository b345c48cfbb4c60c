package keyfiles

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/internal/util/wait"
	"github.com/edgereel/edgereel/storage"
	"github.com/edgereel/edgereel/wallet"
)

const (
	// In each round, the keeper offloads at most one file.
	roundEvery = 10 * time.Second
	// minRoundGap separates the rounds that failed look-ups ask for.
	minRoundGap = 200 * time.Millisecond
	// scrubEvery is the time between two key files that are read to find corruption.
	scrubEvery  = time.Minute
	callTimeout = 10 * time.Second
)

// Group is the local replica of a shard.
type Group interface {
	View(fn func(*wallet.Shard))
	Submit(ctx context.Context, task consensus.Task) (consensus.Answer, error)
	Leads() bool
	Voters() []string
}

// Config configures a [Keeper]. All fields are required.
type Config struct {
	Node  string
	Dir   Dir
	Group Group
	// FileKeys is the number of keys in a new file.
	FileKeys uint32
	// Call sends a request to [Keeper.Serve] of the same shard on another node.
	Call func(ctx context.Context, node string, request []byte) ([]byte, error)
	// HasSpace reports whether the disk can spare more bytes.
	HasSpace func(bytes int64) bool
	// Paused reports whether the cluster commits nothing of its own accord.
	Paused func() bool
	Report func(Status)
	Log    *slog.Logger
}

// Status counts a replica's idempotency keys.
type Status struct {
	InMemory, InFiles uint64
	// Unchecked is true if the replica could not look up keys, for want of a file or of its index.
	Unchecked bool
}

// A Keeper maintains the key files of one replica. Run owns its state, and the other methods are
// safe for concurrent use.
type Keeper struct {
	cfg   Config
	index Index
	wake  chan struct{}

	scrubbed time.Time
	// failure is the text of the error that was logged last.
	failure string
}

// NewKeeper returns a keeper that has not started yet.
func NewKeeper(cfg Config) *Keeper {
	return &Keeper{cfg: cfg, index: Index{Dir: cfg.Dir, HasSpace: cfg.HasSpace}, wake: make(chan struct{}, 1)}
}

// Unused returns the keys that are in none of the files. After a failure, it starts a repair.
func (k *Keeper) Unused(files []wallet.KeyFile, keys []wallet.ID) ([]wallet.ID, error) {
	unused, err := k.index.Unused(files, keys)
	if err != nil {
		k.wakeUp()
	}
	return unused, err
}

func (k *Keeper) wakeUp() {
	select {
	case k.wake <- struct{}{}:
	default:
	}
}

func (k *Keeper) files() (files []wallet.KeyFile) {
	k.cfg.Group.View(func(sh *wallet.Shard) { files = sh.KeyFiles() })
	return files
}

// List counts the shard's key files, and returns the numbers of those that this replica lacks,
// from 1. It hurries to fetch them.
func (k *Keeper) List() (count uint64, numbers storage.Ranges) {
	files := k.files()
	missing := k.cfg.Dir.Missing(files)
	if len(missing) > 0 {
		k.wakeUp()
	}
	for _, f := range files {
		if count++; len(missing) > 0 && missing[0] == f {
			missing, numbers = missing[1:], numbers.With(storage.Range{First: count, Last: count})
		}
	}
	return count, numbers
}

// Run maintains the files until ctx is done.
func (k *Keeper) Run(ctx context.Context) {
	k.removeTemporaryFiles()
	k.scrubbed = time.Now()
	for {
		k.round(ctx)
		if !wait.For(ctx, minRoundGap) {
			return
		}
		select {
		case <-ctx.Done():
			return
		case <-k.wake:
		case <-time.After(wait.UntilNext(roundEvery)):
		}
	}
}

// removeTemporaryFiles deletes what a crash during a write has left.
func (k *Keeper) removeTemporaryFiles() {
	names, _ := k.cfg.Dir.names() // the first round reports an unreadable directory
	for name := range names {
		if strings.HasPrefix(name, ".") {
			_ = os.Remove(k.cfg.Dir.join(name)) // it only takes space
		}
	}
}

func (k *Keeper) round(ctx context.Context) {
	var status Status
	var err error
	if files := k.files(); len(files) > 0 {
		k.scrub(ctx, files)
		err = errors.Join(k.fetch(ctx, k.cfg.Dir.Missing(files)), k.index.Update(ctx, files))
		status.Unchecked = err != nil
	}
	if err == nil && k.cfg.Group.Leads() && !k.cfg.Paused() {
		err = k.offload(ctx)
	}
	if ctx.Err() != nil {
		return
	}
	k.cfg.Group.View(func(sh *wallet.Shard) { status.InMemory, status.InFiles = sh.CountKeys() })
	k.cfg.Report(status)
	if failure := fmt.Sprint(err); failure != k.failure {
		if k.failure = failure; err != nil {
			k.cfg.Log.WarnContext(ctx, "cannot maintain the files of expired idempotency keys", "error", err)
		}
	}
}

// scrub reads one file if it is time to. The time chooses it, so that restarts skip none for long.
func (k *Keeper) scrub(ctx context.Context, files []wallet.KeyFile) {
	if time.Since(k.scrubbed) < scrubEvery {
		return
	}
	k.scrubbed = time.Now()
	f := files[k.scrubbed.UnixMilli()/scrubEvery.Milliseconds()%int64(len(files))]
	if _, err := k.cfg.Dir.keys(f); errors.Is(err, errCorrupt) {
		k.cfg.Log.WarnContext(ctx, "replacing a corrupt key file", "error", err)
	}
}

// offload moves the oldest expired keys to a new file, if there are enough of them.
func (k *Keeper) offload(ctx context.Context) error {
	var keys []wallet.ID
	if k.cfg.Group.View(func(sh *wallet.Shard) { keys = sh.OldestExpiredKeys(k.cfg.FileKeys) }); keys == nil {
		return nil
	}
	f, content := wallet.EncodeKeyFile(keys)
	if err := k.store(f, content); err != nil {
		return err
	}
	if err := k.replicate(ctx, f, content); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	if _, err := k.cfg.Group.Submit(ctx, consensus.Propose(wallet.ID{}, &wallet.OffloadKeys{File: f})); err != nil {
		return fmt.Errorf("commit key file %s: %w", f.Digest, err)
	}
	return k.index.Update(ctx, k.files())
}

func (k *Keeper) store(f wallet.KeyFile, content []byte) error {
	if !k.cfg.HasSpace(int64(len(content))) {
		return errors.New("the disk has no space for a key file")
	}
	return k.cfg.Dir.Write(f, content)
}

func (k *Keeper) otherVoters() []string {
	return slices.DeleteFunc(slices.Clone(k.cfg.Group.Voters()), func(voter string) bool { return voter == k.cfg.Node })
}
