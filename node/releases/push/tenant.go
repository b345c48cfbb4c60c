package push

import (
	"crypto/sha256"
	"errors"
	"hash"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/edgereel/edgereel/api"
	"github.com/edgereel/edgereel/gamelogic/table"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/storage/blobs"
	"github.com/edgereel/edgereel/web/frontend"
)

// Caller identifies who uploads or pushes. The zero Caller has no limits.
type Caller struct {
	// Holder is recorded as the actor of a push.
	Holder string
	// Tenant, if set, owns the caller's uploads and their quota.
	Tenant string
	// Studio, if set, is the only studio that the caller may push for.
	Studio string
}

// Quota limits one tenant's uploads on a node. Blobs and Bytes count every upload that no
// release uses yet, whether or not it is finished.
type Quota struct {
	Unfinished, Blobs int
	Bytes             int64
}

// QuotaOf returns a quarter of a node's limits, but at least enough for one push.
func QuotaOf(limits config.Limits) Quota {
	const shares, blobsPerPush = 4, 4
	return Quota{
		Unfinished: max(limits.MaxUploads/shares, 1), Blobs: max(limits.MaxUploads, blobsPerPush),
		Bytes: max(limits.MaxUploadBytes/shares, min(limits.MaxBlobBytes, table.MaxBytes)+min(limits.MaxBlobBytes, frontend.MaxZipBytes)+2*maxSheetBytes),
	}
}

// abandonAfter is how long an idle, unfinished upload counts. The store deletes it then.
const abandonAfter = time.Hour

// upload is one tenant's upload of a blob. The tenant must send all the bytes even if the
// node has the blob already. Otherwise it could push another studio's module or PAR sheet by
// its digest, and then read the sheet and the report as its own.
type upload struct {
	size int64
	// The goroutine that set busy owns next and sum.
	next int64
	sum  hash.Hash

	busy, finished bool
	touched        time.Time
}

// tenants tracks uploads by tenant. It is not persisted, so an upload that a restart
// interrupts starts again. mu guards the maps and each upload's busy, finished and touched.
type tenants struct {
	mu      sync.Mutex
	uploads map[string]map[blobs.Digest]*upload
}

// take starts or resumes an upload, and gives the caller exclusive access to it. It returns nil
// if there is none to resume and start is false. used tells which of the blobs releases refer to.
func (t *tenants) take(tenant string, d blobs.Digest, size int64, start bool, quota Quota, now time.Time, used func([]blobs.Digest) map[blobs.Digest]bool) (*upload, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.uploads[tenant] == nil {
		t.uploads[tenant] = map[blobs.Digest]*upload{}
	}
	own := t.uploads[tenant]
	maps.DeleteFunc(own, func(_ blobs.Digest, u *upload) bool {
		idle := now.Sub(u.touched)
		return !u.busy && (idle > forgetAfter || !u.finished && (idle > abandonAfter || u.next == 0))
	})
	switch u := own[d]; {
	case u != nil && u.busy:
		return nil, blobs.ErrBusy
	case u != nil && u.finished && u.size != size:
		return nil, &blobs.SizeError{Digest: d, Want: u.size, Got: size}
	case u != nil && u.size == size:
		u.busy = true
		return u, nil
	case !start:
		return nil, nil
	}
	need, free := Quota{Unfinished: 1, Blobs: 1, Bytes: size}, used(slices.Collect(maps.Keys(own)))
	for other, u := range own {
		if other == d || u.finished && free[other] {
			continue
		}
		if need.Blobs, need.Bytes = need.Blobs+1, need.Bytes+u.size; !u.finished {
			need.Unfinished++
		}
	}
	if need.Unfinished > quota.Unfinished || need.Blobs > quota.Blobs || need.Bytes > quota.Bytes {
		return nil, api.RefuseFor(retryAfter, "too_many_uploads",
			"%s may have %d uploads of %d bytes in total that no release uses, and %d of them unfinished: push them, or wait until they expire",
			tenant, quota.Blobs, quota.Bytes, quota.Unfinished)
	}
	own[d] = &upload{size: size, sum: sha256.New(), busy: true}
	return own[d], nil
}

func (t *tenants) giveBack(u *upload, now time.Time) {
	t.mu.Lock()
	defer t.mu.Unlock()
	u.busy, u.finished, u.touched = false, u.next == u.size, now
}

func (t *tenants) uploaded(tenant string, d blobs.Digest) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	u := t.uploads[tenant][d]
	return u != nil && u.finished
}

// forget returns the quota of a blob that has been deleted.
func (t *tenants) forget(d blobs.Digest) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, own := range t.uploads {
		if u := own[d]; u != nil && u.finished && !u.busy {
			delete(own, d)
		}
	}
}

// appendAs is like [blobs.Store.Append], within the caller's quota.
func (s *Service) appendAs(caller Caller, d blobs.Digest, size, offset int64, data []byte) (next int64, stored bool, err error) {
	switch {
	case caller.Tenant == "" || size >= blobs.LargeBytes && s.cfg.Blobs.Has(d) && s.released(caller, d):
		return s.cfg.Blobs.Append(d, size, offset, data)
	case size > s.cfg.Quota.Bytes:
		return 0, false, api.Refuse("blob_too_large", "the blob has %d bytes, and a studio's quota is %d", size, s.cfg.Quota.Bytes)
	case offset+int64(len(data)) > size:
		return 0, false, &blobs.SizeError{Digest: d, Want: size, Got: offset + int64(len(data))}
	}
	start := offset == 0 && len(data) > 0
	u, err := s.tenants.take(caller.Tenant, d, size, start, s.cfg.Quota, s.cfg.Now(), func(own []blobs.Digest) map[blobs.Digest]bool {
		return referenced(s.cfg.Registry.State(), own)
	})
	if u == nil {
		return 0, false, err
	}
	defer func() { s.tenants.giveBack(u, s.cfg.Now()) }()
	if err := u.append(s.cfg.Blobs, d, offset, data); err != nil {
		if errors.Is(err, blobs.ErrNoSpace) || errors.Is(err, blobs.ErrBusy) {
			return 0, false, err // the store has kept the earlier chunks
		}
		u.restart()
		if _, moved := errors.AsType[*blobs.OffsetError](err); moved {
			return 0, false, nil
		}
		return 0, false, err
	}
	return u.next, u.next == size, nil
}

func (u *upload) restart() { u.next, u.sum = 0, sha256.New() }

// append adds a chunk if it is the next one.
func (u *upload) append(store *blobs.Store, d blobs.Digest, offset int64, data []byte) error {
	if u.next == u.size && !store.Has(d) {
		u.restart()
	}
	if offset != u.next || len(data) == 0 {
		return nil
	}
	if offset == 0 {
		if err := store.Abort(d); err != nil {
			return err
		}
	}
	if _, _, err := store.Append(d, u.size, offset, data); err != nil {
		return err
	}
	u.sum.Write(data)
	u.next += int64(len(data))
	if got := blobs.Digest(u.sum.Sum(nil)); u.next == u.size && got != d {
		return &blobs.DigestError{Want: d, Got: got, Size: u.size}
	}
	return nil
}

// mayUse reports whether the caller has uploaded a blob, or has it in one of its releases.
func (s *Service) mayUse(caller Caller, d blobs.Digest) bool {
	return caller.Tenant == "" || s.tenants.uploaded(caller.Tenant, d) || s.released(caller, d)
}

// released reports whether a blob belongs to one of the caller's releases.
func (s *Service) released(caller Caller, d blobs.Digest) bool {
	return slices.ContainsFunc(s.cfg.Registry.State().ReleasesAndRevisions(), func(r *registry.Release) bool {
		return r.Studio == caller.Studio && slices.Contains([]registry.Digest{r.Module, r.Envelope, r.ParSheet, r.FrontEnd}, registry.Digest(d))
	})
}
