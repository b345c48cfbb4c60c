package push

import (
	"context"
	"encoding/binary"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/storage/blobs"
)

// forgetAfter is how long an uploaded blob is kept if no release refers to it.
const forgetAfter = 24 * time.Hour

// keeper garbage-collects blobs that no recorded release needs and no running push
// uses. mu guards both maps and is never held during I/O.
type keeper struct {
	store    *blobs.Store
	registry Registry
	now      func() time.Time
	deleted  func(blobs.Digest)

	// The deleting mutex is held while blobs are being removed. A new push waits for
	// it, so that a blob cannot disappear after the push has found it in the store. It
	// must be locked before mu.
	deleting sync.Mutex

	mu      sync.Mutex
	using   map[blobs.Digest]int
	arrived map[blobs.Digest]time.Time
}

// newKeeper treats existing blobs as just uploaded, because upload times are not
// persisted.
func newKeeper(cfg *Config, deleted func(blobs.Digest)) (*keeper, error) {
	k := &keeper{store: cfg.Blobs, registry: cfg.Registry, now: cfg.Now, deleted: deleted, using: map[blobs.Digest]int{}, arrived: map[blobs.Digest]time.Time{}}
	all, err := cfg.Blobs.List()
	if err != nil {
		return nil, err
	}
	for _, d := range all {
		k.arrived[d] = k.now()
	}
	return k, nil
}

// uploaded records the upload time of a blob.
func (k *keeper) uploaded(d blobs.Digest) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.arrived[d] = k.now()
}

// Expire schedules the files of a finished check for deletion, unless a release needs them.
// They stay for ten more minutes, because a starting node replays old verdicts before it
// learns of later pushes of the same files.
func (s *Service) Expire(digests ...blobs.Digest) {
	const grace = 10 * time.Minute
	k := s.keep
	k.mu.Lock()
	for _, d := range digests {
		k.arrived[d] = k.now().Add(grace - forgetAfter)
	}
	k.mu.Unlock()
	if err := k.sweep(0); err != nil {
		s.cfg.Logger.Warn("cannot delete expired uploads", "error", err)
	}
}

// Collect deletes abandoned uploads, large unused blobs and the files of rejected revisions every
// minute, until ctx is done. Otherwise they would take up disk space until the next upload.
func (s *Service) Collect(ctx context.Context) {
	for wait.For(ctx, time.Minute) {
		if err := errors.Join(s.cfg.Blobs.ExpireUploads(), s.keep.sweep(blobs.LargeBytes), s.keep.sweepRejected()); err != nil {
			s.cfg.Logger.Warn("cannot delete expired uploads", "error", err)
		}
	}
}

// use keeps blobs from being deleted until the returned function is called.
func (k *keeper) use(digests ...blobs.Digest) func() {
	k.deleting.Lock()
	k.count(digests, 1)
	k.deleting.Unlock()
	return sync.OnceFunc(func() { k.count(digests, -1) })
}

func (k *keeper) count(digests []blobs.Digest, by int) {
	k.mu.Lock()
	defer k.mu.Unlock()
	for _, d := range digests {
		if k.using[d] += by; k.using[d] <= 0 {
			delete(k.using, d)
		}
	}
}

// discard deletes the given blobs, except those that a release or a running push
// needs.
func (k *keeper) discard(digests ...blobs.Digest) error {
	var free []blobs.Digest
	k.deleting.Lock()
	defer k.deleting.Unlock()
	k.mu.Lock()
	// Read the registry while holding mu. Otherwise a push could finish between this
	// read and the check of k.using, and its blobs would appear to be unused.
	state := k.registry.State()
	if state.Seq() == 0 {
		k.mu.Unlock()
		return nil // the registry is not loaded yet, so any blob may be needed
	}
	needed := referenced(state, digests)
	for _, d := range digests {
		if !needed[d] && k.using[d] == 0 {
			free = append(free, d)
		}
		delete(k.arrived, d)
	}
	k.mu.Unlock()
	var failed error
	for _, d := range free {
		if err := k.store.Delete(d); err != nil {
			failed = err
		} else {
			k.deleted(d)
		}
	}
	return failed
}

// sweep discards unused blobs that are older than forgetAfter and have at least minBytes.
func (k *keeper) sweep(minBytes int64) error {
	limit := k.now().Add(-forgetAfter)
	var old []blobs.Digest
	k.mu.Lock()
	for d, at := range k.arrived {
		if at.Before(limit) && k.using[d] == 0 {
			old = append(old, d)
		}
	}
	k.mu.Unlock()
	old = slices.DeleteFunc(old, func(d blobs.Digest) bool {
		size, err := k.store.Stat(d)
		return err == nil && size < minBytes
	})
	if len(old) == 0 {
		return nil
	}
	return k.discard(old...)
}

// sweepRejected treats the files of rejected revisions like unused uploads. Most voters have
// fetched them from a peer, and so have no upload time for them yet.
func (k *keeper) sweepRejected() error {
	var unused []blobs.Digest
	state := k.registry.State()
	for _, r := range state.ReleasesAndRevisions() {
		if r.Revises() == "" || r.Phase != registry.Rejected {
			continue
		}
		for _, file := range r.SignedFiles() {
			if d := blobs.Digest(file); k.store.Has(d) {
				unused = append(unused, d)
			}
		}
	}
	needed := referenced(state, unused)
	if unused = slices.DeleteFunc(unused, func(d blobs.Digest) bool { return needed[d] }); len(unused) == 0 {
		return nil
	}
	k.mu.Lock()
	for _, d := range unused {
		if _, known := k.arrived[d]; !known {
			k.arrived[d] = k.now()
		}
	}
	k.mu.Unlock()
	return k.sweep(0)
}

// referenced tells for each of the blobs whether a release or revision needs it. A rejected one
// needs only its report, and a draft that no voter checks needs nothing, because the next push
// uploads everything again.
func referenced(s *registry.State, digests []blobs.Digest) map[blobs.Digest]bool {
	kept := map[blobs.Digest]bool{}
	if len(digests) == 0 {
		return kept
	}
	var firstBytes [1 << 16]bool // rules out nearly every file without hashing its digest
	for _, d := range digests {
		kept[d], firstBytes[binary.BigEndian.Uint16(d[:])] = false, true
	}
	keep := func(files ...registry.Digest) {
		for _, d := range files {
			if !firstBytes[binary.BigEndian.Uint16(d[:])] {
				continue
			}
			if _, asked := kept[blobs.Digest(d)]; asked {
				kept[blobs.Digest(d)] = true
			}
		}
	}
	for _, r := range s.ReleasesAndRevisions() {
		if keep(r.Report); r.Checking() || r.Phase != registry.Draft && r.Phase != registry.Rejected {
			keep(r.Module, r.Envelope, r.ParSheet, r.FrontEnd)
		}
	}
	return kept
}
