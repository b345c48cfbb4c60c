package keyfiles

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/storage/journal"
	"github.com/edgereel/edgereel/wallet"
)

const (
	// watchEvery is how often the keeper looks for new files, and for keys to offload. It also
	// separates two full files, so that a shard sheds a backlog of keys without delaying play.
	watchEvery = time.Second
	// minRoundGap separates the rounds of a task that is woken up.
	minRoundGap = 100 * time.Millisecond
	// retryEvery is the pause after a failure.
	retryEvery = 5 * time.Second
	// scrubEvery is the time between two key files that are read to find corruption.
	scrubEvery  = time.Minute
	callTimeout = 10 * time.Second
)

// Group is the local replica of a shard.
type Group interface {
	View(fn func(*wallet.Shard))
	Submit(ctx context.Context, task consensus.Task) (consensus.Answer, error)
	Leads() bool
	IsBehindItsStart() bool
	Voters() []string
	GiveToReady(ctx context.Context, among ...string) error
}

// Journal is the local journal of a shard.
type Journal interface {
	Scan(from, to uint64, fn func(journal.Record) error) error
}

// Config configures a [Keeper]. All fields are required.
type Config struct {
	Node    string
	Dir     Dir
	Group   Group
	Journal Journal
	// FileKeys is the number of keys in a new file.
	FileKeys uint32
	// Call sends a request to [Keeper.Serve] of the same shard on another node.
	Call func(ctx context.Context, node string, request []byte) ([]byte, error)
	// Up reports whether another node is running, even if it is drained.
	Up func(node string) bool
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
	// Unchecked is true if the replica has failed to get, index or read a file.
	Unchecked bool
}

// A Keeper maintains the key files of one replica. Its methods are safe for concurrent use.
//
// Its tasks do not wait for each other, because a download or a merge can take hours.
type Keeper struct {
	cfg   Config
	index Index

	watching, offloading, fetching, indexing task
	// running has the tasks, and the calls that they have stopped waiting for.
	running sync.WaitGroup
	ready   atomic.Bool
	// dueAmong is the number of keys ever stored at which the next file is due.
	dueAmong atomic.Uint64
	// failedKeys are those of the last look-up that failed. unreadable is true while it fails
	// again although the index is complete, for example because of a bad sector.
	failedKeys atomic.Pointer[[]wallet.ID]
	unreadable atomic.Bool

	// Only the watching task uses seenFiles, and only the fetching task the rest.
	seenFiles int
	// supplier is the voter that sent the last file.
	supplier            string
	scrubbed, rebuildAt time.Time
}

// A task runs a function whenever it is woken up, and otherwise periodically.
type task struct {
	wake    chan struct{}
	failing atomic.Bool
}

func (t *task) wakeUp() {
	select {
	case t.wake <- struct{}{}:
	default:
	}
}

// NewKeeper returns a keeper that has not started yet.
func NewKeeper(cfg Config) *Keeper {
	k := &Keeper{cfg: cfg, index: Index{Dir: cfg.Dir, HasSpace: cfg.HasSpace, Replaying: cfg.Group.IsBehindItsStart}}
	for _, t := range []*task{&k.watching, &k.offloading, &k.fetching, &k.indexing} {
		t.wake = make(chan struct{}, 1)
	}
	k.ready.Store(len(k.files()) == 0)
	return k
}

// Find completes a check with what the files hold. After a failure, it starts a repair.
func (k *Keeper) Find(files []wallet.KeyFile, check *wallet.KeyCheck) error {
	if check.Among >= k.dueAmong.Load() {
		k.offloading.wakeUp()
	}
	err := k.index.Find(files, check)
	if err != nil {
		k.failedKeys.Store(new(slices.Clone(check.Unused)))
		k.watching.wakeUp()
		k.fetching.wakeUp()
		k.indexing.wakeUp()
	}
	return err
}

// Ready reports whether the replica could look up keys a moment ago. It does not block.
func (k *Keeper) Ready() bool { return k.ready.Load() && !k.unreadable.Load() }

func (k *Keeper) files() (files []wallet.KeyFile) {
	k.cfg.Group.View(func(sh *wallet.Shard) { files = sh.KeyFiles() })
	return files
}

// List counts the shard's key files, and returns the numbers of those that this replica lacks,
// from 1. It hurries to fetch them.
func (k *Keeper) List() (count uint64, numbers journal.Ranges) {
	files := k.files()
	missing := k.cfg.Dir.Missing(files)
	if len(missing) > 0 {
		k.fetching.wakeUp()
	}
	for _, f := range files {
		if count++; len(missing) > 0 && missing[0] == f {
			missing, numbers = missing[1:], numbers.With(journal.Range{First: count, Last: count})
		}
	}
	return count, numbers
}

// Run maintains the files until ctx is done.
func (k *Keeper) Run(ctx context.Context) {
	k.removeTemporaryFiles()
	k.scrubbed = time.Now()
	k.running.Go(func() { k.repeat(ctx, &k.offloading, scrubEvery, k.offload) })
	k.running.Go(func() { k.repeat(ctx, &k.fetching, scrubEvery, k.complete) })
	k.running.Go(func() { k.repeat(ctx, &k.indexing, scrubEvery, k.updateIndex) })
	k.repeat(ctx, &k.watching, watchEvery, k.watch)
	k.running.Wait()
	k.index.Close()
}

// repeat runs a task, and logs each new failure.
func (k *Keeper) repeat(ctx context.Context, t *task, every time.Duration, round func(context.Context) error) {
	for logged := ""; ; {
		err := round(ctx)
		if ctx.Err() != nil {
			return
		}
		t.failing.Store(err != nil)
		pause := every
		if err != nil {
			if pause = min(every, retryEvery); err.Error() != logged {
				k.cfg.Log.WarnContext(ctx, "cannot maintain the files of idempotency keys", "error", err)
			}
		}
		logged = fmt.Sprint(err)
		earliest := time.Now().Add(minRoundGap)
		select {
		case <-ctx.Done():
		case <-t.wake:
		case <-time.After(wait.UntilNext(pause)):
		}
		if !wait.For(ctx, time.Until(earliest)) {
			return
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

// watch wakes up the other tasks. If this replica leads but cannot look up keys, it hands over to
// one that can. If there is none, it continues to lead, so that play goes on.
func (k *Keeper) watch(ctx context.Context) error {
	var files []wallet.KeyFile
	var due bool
	status := Status{Unchecked: k.fetching.failing.Load() || k.indexing.failing.Load()}
	k.cfg.Group.View(func(sh *wallet.Shard) {
		files, due = sh.KeyFiles(), sh.KeysToOffload(k.cfg.FileKeys) > 0
		status.InMemory, status.InFiles = sh.CountKeys()
	})
	k.cfg.Report(status)
	if len(files) != k.seenFiles {
		k.seenFiles = len(files)
		k.fetching.wakeUp()
		k.indexing.wakeUp()
	}
	behind := k.index.behind(files)
	searchable := len(behind) <= maxUnindexed && !slices.ContainsFunc(behind, k.cfg.Dir.lacks)
	k.ready.Store(searchable && !k.fetching.failing.Load())
	leads := k.cfg.Group.Leads()
	if due && leads {
		k.offloading.wakeUp()
	}
	switch {
	case !k.Ready() && leads:
		ctx, cancel := context.WithTimeout(ctx, callTimeout)
		defer cancel()
		return k.cfg.Group.GiveToReady(ctx)
	case !searchable:
		k.watching.wakeUp() // an election can come at any moment
	}
	return nil
}

func (k *Keeper) updateIndex(ctx context.Context) error {
	if len(k.files()) == 0 {
		return nil
	}
	defer k.watching.wakeUp()
	err := k.index.Update(ctx, k.files)
	if errors.Is(err, errCorrupt) {
		k.fetching.wakeUp()
	}
	if errors.Is(err, errMissing) { // the fetching task reports it if it stays so
		return nil
	}
	return errors.Join(err, k.repeatFailedLookUp())
}

// repeatFailedLookUp finds out whether a failure remains that neither a download nor indexing repairs.
func (k *Keeper) repeatFailedLookUp() error {
	keys := k.failedKeys.Load()
	if keys == nil {
		return nil
	}
	err := k.index.Find(k.files(), &wallet.KeyCheck{Unused: slices.Clone(*keys)})
	if k.unreadable.Store(err != nil); err == nil {
		k.failedKeys.CompareAndSwap(keys, nil)
	}
	return err
}

// offload moves the oldest keys to a new file, if there are enough of them.
func (k *Keeper) offload(ctx context.Context) error {
	k.dueAmong.Store(math.MaxUint64) // until a round succeeds, only watch asks for the next one
	var f numberedFile
	var content []byte
	if !k.cfg.Group.Leads() || k.cfg.Paused() {
		return nil
	}
	k.cfg.Group.View(func(sh *wallet.Shard) {
		// More files than the index can follow would stop the payments.
		if len(k.index.behind(sh.KeyFiles())) < maxUnindexed/2 {
			f.Keys, f.number = sh.KeysToOffload(k.cfg.FileKeys), len(sh.KeyFiles())
			content = sh.NextKeyFile(f.Keys)
		}
	})
	if content == nil {
		return nil
	}
	began := time.Now()
	f.Digest = digestOf(content)
	if err := k.commit(ctx, f, content); err != nil {
		wait.For(ctx, retryEvery)
		return err
	}
	k.watching.wakeUp()
	wait.For(ctx, watchEvery*time.Duration(f.Keys)/wallet.MaxKeyFileKeys-time.Since(began))
	k.cfg.Group.View(func(sh *wallet.Shard) {
		_, inFiles := sh.CountKeys()
		k.dueAmong.Store(inFiles + uint64(k.cfg.FileKeys)*3/2 + 1)
	})
	return nil
}

// commit stores a new file on a quorum, and then lets the shard drop its keys.
func (k *Keeper) commit(ctx context.Context, f numberedFile, content []byte) error {
	if err := k.store(f.KeyFile, content); err != nil {
		return err
	}
	if err := k.replicate(ctx, f.KeyFile); err != nil {
		return err
	}
	if _, err := k.index.load(f, true); err != nil { // so that no payment waits for that
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	if _, err := k.cfg.Group.Submit(ctx, consensus.Propose(wallet.ID{}, &wallet.OffloadKeys{File: f.KeyFile})); err != nil {
		return fmt.Errorf("commit key file %s: %w", f.Digest, err)
	}
	return nil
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
