package releases

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"time"

	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/storage/blobs"
	"github.com/edgereel/edgereel/wallet"
)

// installer fetches and loads missing blobs. Its goroutine owns all fields, and
// workers send their results to the done channel.
type installer struct {
	*Service
	sweep registry.Sweep
	// queued holds each waiting blob's highest rank. An entry in queues that has another rank is skipped.
	queued map[blobs.Digest]rank
	queues [ranks][workloads][]blobs.Digest
	busy   map[blobs.Digest]pool
	retry  map[blobs.Digest]attempt
	done   chan installed
	// unloaded holds the games that are needed and not loaded yet, and large the tables that the
	// registry lists as large.
	unloaded, large map[blobs.Digest]bool
	// movedAside is the store's count of corrupt blobs when the installer last listed it.
	movedAside uint64
}

// rank orders the installs. Those before document also load a game.
type rank int

const (
	wantedGame rank = iota // a call is waiting for it
	playableGame
	document
	retiredFile
	ranks
)

// pool is a set of workers. Retired files have their own, so that they delay nothing.
type pool struct {
	kind    workload
	retired bool
}

// workload is a kind of install. Each has its own workers, because a large table can take
// minutes to verify and an hour to fetch, and a front end minutes to fetch.
type workload int

const (
	smallBlob workload = iota
	storedTable
	missingTable
	frontEnd
	workloads
)

// attempt holds the next retry time and the current backoff of a failed install.
type attempt struct {
	at   time.Time
	wait time.Duration
}

type installed struct {
	digest blobs.Digest
	asGame bool
	err    error
}

func newInstaller(s *Service) *installer {
	return &installer{
		Service: s, queued: map[blobs.Digest]rank{}, busy: map[blobs.Digest]pool{}, retry: map[blobs.Digest]attempt{},
		unloaded: map[blobs.Digest]bool{}, large: map[blobs.Digest]bool{}, done: make(chan installed, 2*workloads*installers),
	}
}

func (in *installer) run(ctx context.Context) {
	tick, unload := time.NewTicker(lookEvery), time.NewTicker(unloadEvery)
	defer tick.Stop()
	defer unload.Stop()
	state, changed := in.cfg.Registry.Changed()
	in.begin(ctx, state)
	for {
		select {
		case <-ctx.Done():
			return
		case <-changed:
			state, changed = in.cfg.Registry.Changed()
			in.queueEdited(state)
			in.publish(state)
		case <-in.wake:
			in.queueWanted()
		case <-tick.C:
			state, changed = in.cfg.Registry.Changed()
			in.begin(ctx, state)
		case <-unload.C:
			in.unloadIdle(ctx)
		case d := <-in.done:
			wasNeeded := in.unloaded[d.digest]
			if in.end(d); wasNeeded {
				in.publish(state)
			}
		}
		in.start(ctx)
	}
}

// begin looks for missing blobs and starts installing them. This also retries failed installs.
func (in *installer) begin(ctx context.Context, state *registry.State) {
	in.unloadUnreadable()
	in.forgetMovedAside()
	in.queueEdited(state)
	readsShards := in.sweep.AtStart(state)
	in.queueFiles(in.sweep.Next(state))
	in.queueWanted()
	if readsShards {
		for _, d := range in.inShards() {
			in.queue(d, playableGame, smallBlob)
		}
	}
	in.publish(state)
	in.start(ctx)
}

func (in *installer) queueWanted() {
	for _, d := range in.wantedGames() {
		in.queue(d, wantedGame, smallBlob)
	}
}

func (in *installer) queueEdited(state *registry.State) {
	edited := in.sweep.Edited(state)
	// A blob that no release needs may be deleted, and needed again after a later push.
	for _, d := range in.cfg.Hold(edited.WithoutRetired()).Blobs {
		if in.has(blobs.Digest(d), document) && !in.cfg.Blobs.Has(blobs.Digest(d)) {
			in.mu.Lock()
			delete(in.have, blobs.Digest(d))
			in.mu.Unlock()
		}
	}
	in.queueFiles(edited)
}

// queueFiles queues what this node lacks of the releases in a view of the registry.
func (in *installer) queueFiles(view *registry.State) {
	kinds := map[registry.Digest]workload{}
	for _, r := range view.ReleasesAndRevisions() {
		if kinds[r.FrontEnd] = frontEnd; r.ModuleBytes >= blobs.LargeBytes {
			in.large[blobs.Digest(r.Module)] = true
		}
	}
	current := in.cfg.Hold(view.WithoutRetired())
	for _, d := range current.Modules {
		in.queue(blobs.Digest(d), playableGame, kinds[d])
	}
	for _, d := range current.Blobs {
		in.queue(blobs.Digest(d), document, kinds[d])
	}
	for _, d := range in.cfg.Hold(view).Blobs {
		in.queue(blobs.Digest(d), retiredFile, kinds[d])
	}
}

// has reports whether an install of that rank has nothing left to do.
func (in *installer) has(d blobs.Digest, r rank) bool {
	in.mu.Lock()
	defer in.mu.Unlock()
	if r < document {
		return in.loaded[d] != nil
	}
	return in.have[d]
}

// queue adds a missing blob. kind applies unless it is a game or a large table.
func (in *installer) queue(d blobs.Digest, r rank, kind workload) {
	if in.has(d, r) {
		return
	}
	if r < document && !in.unloaded[d] {
		in.unloaded[d] = true
		delete(in.retry, d) // players do not wait for the backoff of a retired file
	}
	if before, waits := in.queued[d]; waits && before <= r {
		return
	}
	if r < document || in.large[d] { // thousands of documents may be waiting
		kind = in.workloadOf(d, in.large[d])
	}
	in.queued[d], in.queues[r][kind] = r, append(in.queues[r][kind], d)
}

// start begins as many installs as there are free workers. Retired files wait until no other does.
func (in *installer) start(ctx context.Context) {
	running, othersWait := map[pool]int{}, false
	for _, p := range in.busy {
		running[p]++
	}
	for r := range ranks {
		if r == retiredFile && othersWait {
			return
		}
		for kind := range workloads {
			p, waiting := pool{kind, r == retiredFile}, in.queues[r][kind]
			var later []blobs.Digest
			for ; len(waiting) > 0 && running[p] < installers; waiting = waiting[1:] {
				d := waiting[0]
				if highest, waits := in.queued[d]; !waits || highest != r {
					continue
				}
				if _, busy := in.busy[d]; busy {
					later = append(later, d)
					continue
				}
				if delete(in.queued, d); !in.has(d, r) && !time.Now().Before(in.retry[d].at) {
					in.busy[d] = p
					running[p]++
					in.wg.Go(func() { in.done <- installed{d, r < document, in.install(ctx, d, r < document)} })
				}
			}
			in.queues[r][kind], othersWait = append(waiting, later...), othersWait || len(waiting) > 0
		}
	}
}

// publish updates the metrics and [Service.Loading]. The latter ignores a table that keeps failing,
// since it may never arrive.
func (in *installer) publish(state *registry.State) {
	var inPlay []*registry.Release
	if len(in.unloaded) > 0 {
		inPlay = state.TakingRounds()
	}
	in.mu.Lock()
	defer in.mu.Unlock()
	maps.DeleteFunc(in.unloaded, func(d blobs.Digest, _ bool) bool { return in.loaded[d] != nil })
	in.cfg.Metrics.Modules(len(in.loaded), len(in.unloaded))
	in.loading.Store(slices.ContainsFunc(inPlay, func(r *registry.Release) bool {
		d := blobs.Digest(r.Module)
		return r.ModuleBytes >= blobs.LargeBytes && in.unloaded[d] && in.failures[d] <= 1
	}))
}

// forgetMovedAside marks the blobs as missing that any reader of the store found corrupt.
func (in *installer) forgetMovedAside() {
	count := in.cfg.Blobs.MovedAside()
	if count == in.movedAside {
		return
	}
	if list, err := in.cfg.Blobs.List(); err == nil { // otherwise the next pass retries
		in.lost(list)
		in.movedAside = count
	}
}

// workloadOf prefers the size on disk, because a starting node's registry may still be empty.
func (in *installer) workloadOf(d blobs.Digest, listedAsLarge bool) workload {
	switch size, err := in.cfg.Blobs.Stat(d); {
	case err == nil && size >= blobs.LargeBytes:
		return storedTable
	case err != nil && listedAsLarge:
		return missingTable
	}
	return smallBlob
}

// Loading reports whether this node is still fetching or verifying a large table that is in play.
func (s *Service) Loading() bool { return s.loading.Load() }

// needed returns the games that this node should have loaded: those requested with Want, those
// that its shards still refer to, and those that can be played or rolled back to.
func (s *Service) needed(state *registry.State) map[blobs.Digest]bool {
	all := map[blobs.Digest]bool{}
	for _, d := range append(s.wantedGames(), s.inShards()...) {
		all[d] = true
	}
	for _, d := range s.cfg.Hold(state.WithoutRetired()).Modules {
		all[blobs.Digest(d)] = true
	}
	return all
}

// wantedGames returns the games that were requested with Want and are not loaded yet.
func (s *Service) wantedGames() []blobs.Digest {
	s.mu.Lock()
	defer s.mu.Unlock()
	maps.DeleteFunc(s.wanted, func(d blobs.Digest, _ bool) bool { return s.loaded[d] != nil && s.loaded[d].file.Err() == nil })
	return slices.SortedFunc(maps.Keys(s.wanted), func(a, b blobs.Digest) int { return slices.Compare(a[:], b[:]) })
}

func (s *Service) inShards() (all []blobs.Digest) {
	for _, shard := range s.replicas() {
		shard.View(func(sh *wallet.Shard) {
			for _, d := range sh.Pinned() {
				all = append(all, blobs.Digest(d))
			}
		})
	}
	return all
}

func (in *installer) end(d installed) {
	delete(in.busy, d.digest)
	in.mu.Lock()
	if d.err == nil {
		delete(in.failures, d.digest)
	} else if d.asGame {
		in.failures[d.digest]++
	}
	in.mu.Unlock()
	if d.err == nil {
		delete(in.retry, d.digest)
		in.troubled(d.digest, "")
		return
	}
	wait := min(max(2*in.retry[d.digest].wait, retryLeast), retryMost)
	in.retry[d.digest] = attempt{at: time.Now().Add(wait), wait: wait}
	if in.ctx.Err() == nil {
		in.troubled(d.digest, d.err.Error())
		in.cfg.Logger.Warn("cannot install a blob; retrying", "digest", d.digest.String(), "error", d.err, "again_in", wait)
	}
}

// install makes sure that a blob is stored and, if load is true, loads it as a game.
func (s *Service) install(ctx context.Context, d blobs.Digest, load bool) error {
	// A file may have been corrupted while the node was down. Loading verifies a module,
	// and a large table that nobody plays is left to the daily check.
	if size, err := s.cfg.Blobs.Stat(d); err == nil && !load && size < blobs.LargeBytes {
		if err := s.cfg.Blobs.VerifyContext(ctx, d); err != nil && !s.damaged(d, err) {
			return err //nolint:wrapcheck // the error names the blob
		}
	}
	if err := s.Ensure(ctx, d); err != nil {
		return err
	}
	if load {
		if err := s.load(ctx, d); err != nil {
			s.damaged(d, err)
			return err
		}
		s.mu.Lock()
		delete(s.wanted, d)
		s.mu.Unlock()
		s.cfg.Logger.Info("game loaded", "digest", d.String())
	}
	s.mu.Lock()
	s.have[d] = true
	s.mu.Unlock()
	return nil
}

// Ensure makes sure that a blob is stored on this node. A missing blob is copied from
// the built-in games or fetched from the first peer that has it.
func (s *Service) Ensure(ctx context.Context, d blobs.Digest) error {
	if s.cfg.Blobs.Has(d) || s.tablePaths[d] != "" {
		return nil
	}
	if data, ok := s.builtin[d]; ok {
		return s.cfg.Blobs.Put(d, int64(len(data)), bytes.NewReader(data)) //nolint:wrapcheck // the error already has context
	}
	release, err := s.claimFetch(ctx, d)
	if err != nil {
		return err
	}
	defer release()
	peers := s.cfg.Peers()
	var errs error
	for _, node := range peers {
		err := s.fetchFrom(ctx, node, d)
		if err == nil {
			s.cfg.Logger.Info("blob fetched", "digest", d.String(), "peer", node)
			return nil
		}
		errs = errors.Join(errs, err)
		if ctx.Err() != nil {
			break
		}
	}
	return errors.Join(fmt.Errorf("none of %d nodes delivered blob %s", len(peers), d), errs)
}

// claimFetch waits until no other call is downloading a blob. Two downloads would disturb
// each other and need twice the disk space.
func (s *Service) claimFetch(ctx context.Context, d blobs.Digest) (release func(), err error) {
	done := make(chan struct{})
	release = func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		delete(s.fetching, d)
		close(done)
	}
	for {
		s.mu.Lock()
		running := s.fetching[d]
		if running == nil {
			s.fetching[d] = done
			s.mu.Unlock()
			return release, nil
		}
		s.mu.Unlock()
		select {
		case <-running:
		case <-ctx.Done():
			return nil, fmt.Errorf("wait for the download of blob %s: %w", d, ctx.Err())
		}
	}
}

// fetch is like [Fetcher.Fetch], but logs its progress, and gives up if it makes none.
func (s *Service) fetch(ctx context.Context, node string, d blobs.Digest, offset int64, take func(size, offset int64, data []byte) error) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	stall := time.AfterFunc(fetchStall, func() { cancel(fmt.Errorf("%s sent nothing for %s", node, fetchStall)) })
	defer stall.Stop()
	logged := time.Now()
	return s.cfg.Fetch.Fetch(ctx, node, d, offset, func(size, offset int64, data []byte) error {
		stall.Reset(fetchStall)
		if time.Since(logged) >= time.Minute {
			logged = time.Now()
			s.cfg.Logger.Info("fetching a blob", "digest", d.String(), "peer", node, "done_bytes", offset, "size_bytes", size)
		}
		return take(size, offset, data)
	})
}

// fetchFrom downloads a blob from a peer. It resumes a partial download, even if the
// first part came from a different peer.
func (s *Service) fetchFrom(ctx context.Context, node string, d blobs.Digest) error {
	offset, stored := s.cfg.Blobs.Next(d)
	if stored {
		return nil
	}
	err := s.fetch(ctx, node, d, offset, func(size, offset int64, data []byte) error {
		_, _, err := s.cfg.Blobs.Append(d, size, offset, data)
		return err //nolint:wrapcheck // the store's own error
	})
	var size *blobs.SizeError
	if errors.Is(err, blobs.ErrTooMany) || errors.Is(err, blobs.ErrBusy) || errors.As(err, &size) {
		// Download without using one of the store's upload slots, so that uploads from
		// studios cannot keep a node from fetching its games.
		return s.fetchWhole(ctx, node, d)
	}
	if err == nil && !s.cfg.Blobs.Has(d) {
		return fmt.Errorf("%s delivered only part of blob %s", node, d)
	}
	return err
}

// fetchWhole downloads a blob in one pass, without using one of the store's resumable
// upload slots.
func (s *Service) fetchWhole(ctx context.Context, node string, d blobs.Digest) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	r, w := io.Pipe()
	sizes := make(chan int64, 1)
	fetched := make(chan error, 1)
	s.wg.Go(func() {
		told := false
		err := s.fetch(ctx, node, d, 0, func(size, _ int64, data []byte) error {
			if !told {
				told = true
				sizes <- size
			}
			_, err := w.Write(data)
			return err //nolint:wrapcheck // the pipe's own error
		})
		_ = w.CloseWithError(err)
		fetched <- err
	})
	var err error
	select {
	case size := <-sizes:
		err = s.cfg.Blobs.Put(d, size, r)
		// Unblock the writer in case Put stopped reading early.
		_ = r.Close()
		cancel()
		if ferr := <-fetched; err != nil {
			err = errors.Join(err, ferr)
		}
	case err = <-fetched:
	}
	return err
}
