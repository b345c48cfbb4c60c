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
	busy  map[blobs.Digest]workload
	retry map[blobs.Digest]attempt
	done  chan installed
	// movedAside is the store's count of corrupt blobs when the installer last listed it.
	movedAside uint64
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
	err    error
}

func newInstaller(s *Service) *installer {
	return &installer{Service: s, busy: map[blobs.Digest]workload{}, retry: map[blobs.Digest]attempt{}, done: make(chan installed, workloads*installers)}
}

func (in *installer) run(ctx context.Context) {
	tick := time.NewTicker(lookEvery)
	defer tick.Stop()
	for {
		state, changed := in.cfg.Registry.Changed()
		in.begin(ctx, state)
		select {
		case <-ctx.Done():
			return
		case <-changed:
		case <-in.wake:
		case <-tick.C:
		case d := <-in.done:
			in.end(d)
		}
	}
}

// begin starts installing as many missing blobs as the worker limit allows. Game
// modules take priority over documents.
func (in *installer) begin(ctx context.Context, state *registry.State) {
	in.unloadUnreadable()
	in.forgetMovedAside()
	load, keep := in.missing(state)
	in.mu.Lock()
	count := len(in.loaded)
	in.mu.Unlock()
	in.cfg.Metrics.Modules(count, len(load))
	in.loading.Store(in.loadsTableInPlay(state, load))
	var running [workloads]int
	for _, kind := range in.busy {
		running[kind]++
	}
	now := time.Now()
	large, zips := largeModules(state), frontEnds(state)
	start := func(d blobs.Digest, load bool) {
		if _, busy := in.busy[d]; busy || now.Before(in.retry[d].at) {
			return
		}
		kind := smallBlob
		if zips[d] && !load {
			kind = frontEnd
		} else if load || large[d] { // thousands of documents may be waiting
			kind = in.workloadOf(d, large[d])
		}
		if running[kind] == installers {
			return
		}
		running[kind]++
		in.busy[d] = kind
		in.wg.Go(func() { in.done <- installed{d, in.install(ctx, d, load)} })
	}
	for _, d := range load {
		start(d, true)
	}
	for _, d := range keep {
		start(d, false)
	}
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

func largeModules(state *registry.State) map[blobs.Digest]bool {
	large := map[blobs.Digest]bool{}
	for _, r := range state.Releases("") {
		if r.ModuleBytes >= blobs.LargeBytes {
			large[blobs.Digest(r.Module)] = true
		}
	}
	return large
}

func frontEnds(state *registry.State) map[blobs.Digest]bool {
	zips := map[blobs.Digest]bool{}
	for _, r := range state.ReleasesAndRevisions() {
		if !r.FrontEnd.IsZero() {
			zips[blobs.Digest(r.FrontEnd)] = true
		}
	}
	return zips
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

// loadsTableInPlay ignores a table that keeps failing, since it may never arrive.
func (in *installer) loadsTableInPlay(state *registry.State, load []blobs.Digest) bool {
	in.mu.Lock()
	defer in.mu.Unlock()
	return len(load) > 0 && slices.ContainsFunc(state.Releases(""), func(r *registry.Release) bool {
		d := blobs.Digest(r.Module)
		return state.TakesRounds(r) && r.ModuleBytes >= blobs.LargeBytes && slices.Contains(load, d) && in.failures[d] <= 1
	})
}

// Loading reports whether this node is still fetching or verifying a large table that is in play.
func (s *Service) Loading() bool { return s.loading.Load() }

// missing lists the games that are not loaded, and the blobs that are not
// stored.
func (in *installer) missing(state *registry.State) (load, keep []blobs.Digest) {
	need := in.needed(state)
	hold := in.cfg.Hold(state)
	in.mu.Lock()
	defer in.mu.Unlock()
	for _, d := range need {
		if in.loaded[d] == nil && !slices.Contains(load, d) {
			load = append(load, d)
		}
	}
	held := make(map[blobs.Digest]bool, len(hold.Blobs))
	for _, d := range hold.Blobs {
		held[blobs.Digest(d)] = true
		if !in.have[blobs.Digest(d)] && !slices.Contains(load, blobs.Digest(d)) {
			keep = append(keep, blobs.Digest(d))
		}
	}
	// A blob that no release needs may be deleted, and needed again after a later push.
	maps.DeleteFunc(in.have, func(d blobs.Digest, _ bool) bool { return !held[d] })
	return load, keep
}

// needed returns the games that this node should have loaded: those requested with
// Want, those that its shards still refer to, and those that the registry requires.
func (s *Service) needed(state *registry.State) []blobs.Digest {
	s.mu.Lock()
	all := slices.Collect(maps.Keys(s.wanted))
	s.mu.Unlock()
	slices.SortFunc(all, func(a, b blobs.Digest) int { return slices.Compare(a[:], b[:]) })
	for _, shard := range s.replicas() {
		shard.View(func(sh *wallet.Shard) {
			for _, d := range sh.Pinned() {
				all = append(all, blobs.Digest(d))
			}
		})
	}
	for _, d := range s.cfg.Hold(state).Modules {
		all = append(all, blobs.Digest(d))
	}
	return all
}

func (in *installer) end(d installed) {
	delete(in.busy, d.digest)
	in.mu.Lock()
	if in.failures[d.digest]++; d.err == nil {
		delete(in.failures, d.digest)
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
