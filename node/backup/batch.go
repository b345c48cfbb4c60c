package backup

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"path"
	"slices"
	"strings"
	"sync"

	"github.com/hashicorp/raft"
)

const (
	batchesName = "batches"
	// maxPartBytes limits one group's entries in a batch, before compression.
	maxPartBytes = 1 << 20
)

// ErrTooLarge means that entries need an object of their own.
var ErrTooLarge = errors.New("the entries are too large for a batch")

// Batched describes the newest entries of a group, which are only in batches so far.
type Batched struct {
	// First is the index of the first of them, and FromMS is the ledger's time before it.
	First  uint64 `json:"first"`
	FromMS int64  `json:"from_ms"`
	// PointMS is the last restore point before First, or 0 if v0.5.0 or earlier wrote the head.
	PointMS int64 `json:"point_ms,omitzero"`
	// OldestMS and NewestMS bound the times in the names of their batches.
	OldestMS int64 `json:"oldest_ms"`
	NewestMS int64 `json:"newest_ms"`
}

// Part is one group's entries in a batch. Its content is an ordinary object.
type Part struct {
	Manifest

	content []byte
}

// InBatch reports whether the manifest and its object are both stored in the batch that
// m.Name names.
func (m Manifest) InBatch() bool { return isBatch(m.Name) }

func isBatch(name string) bool { return strings.HasSuffix(path.Dir(name), "/"+batchesName) }

func (s Series) batchDirectory() string { return s.prefix() + batchesName + "/" }

// NewPart is like PutEntries, but keeps the result for PutBatch. It may return ErrTooLarge.
func (w *Writer) NewPart(m Manifest, get func(index uint64, into *raft.Log) error) (p Part, err error) {
	var content bytes.Buffer
	plainBytes := 0
	m.Kind, m.Node = KindEntries, w.cfg.Node
	m.Object, err = w.encode(&content, entriesWriter(m, func(index uint64, into *raft.Log) error {
		err := get(index, into)
		if plainBytes += entryHeaderBytes + len(into.Data); plainBytes > maxPartBytes {
			return ErrTooLarge
		}
		return err
	}))
	return Part{m, content.Bytes()}, err
}

// PutBatch stores the parts of several groups in one file.
func (w *Writer) PutBatch(ctx context.Context, atMS int64, parts []Part) error {
	manifests, objects := make([]Manifest, len(parts)), make([][]byte, len(parts))
	for i, p := range parts {
		manifests[i], objects[i] = p.Manifest, p.content
	}
	return w.putShared(ctx, fmt.Sprintf("%s%013d-%s%s", w.batchDirectory(), atMS, w.cfg.Node, manifestSuffix), manifests, objects)
}

// Unbatch copies a group's batched entries to objects of their own, without decrypting
// them. It returns the last index that it reached, which is head.Index unless a batch is lost.
func (w *Writer) Unbatch(ctx context.Context, group uint32, head Head) (last uint64, err error) {
	parts, err := w.parts(ctx, group, head)
	if err != nil && !IsDamage(err) {
		return 0, err
	}
	var needed []Part
	last = head.Batched.First - 1
	for _, p := range parts {
		if last < head.Index && p.First <= last+1 && p.Index > last {
			needed, last = append(needed, p), p.Index
		}
	}
	for _, err := range inParallel(ctx, needed, func(ctx context.Context, p Part) (Manifest, error) {
		p.Object.Name = newObjectName(w.NameOf(p.Manifest))
		if err := w.Store.Put(ctx, p.Object.Name, bytes.NewReader(p.content)); err != nil {
			return p.Manifest, err
		}
		return p.Manifest, w.PutManifest(ctx, p.Manifest)
	}) {
		if err != nil {
			return 0, err
		}
	}
	return min(last, head.Index), nil
}

// BatchedEntries returns the manifests of a group's batched entries and of any that follow
// its head, ordered by Index. If a batch is damaged, it returns the others with the defect.
func (s Series) BatchedEntries(ctx context.Context, group uint32, head Head) (manifests []Manifest, err error) {
	parts, err := s.parts(ctx, group, head)
	for _, p := range parts {
		manifests = append(manifests, p.Manifest)
	}
	return manifests, err
}

func (s Series) parts(ctx context.Context, group uint32, head Head) (parts []Part, defect error) {
	var names []string
	after := fmt.Sprintf("%s%013d", s.batchDirectory(), cmp.Or(head.Batched.OldestMS, head.RestorePointMS))
	for o, err := range s.Store.List(ctx, s.batchDirectory(), after) {
		if err != nil {
			return nil, err
		}
		names = append(names, o.Name)
	}
	for batch, err := range inParallel(ctx, names, s.batch) {
		if err != nil && !IsDamage(err) {
			return nil, err
		}
		if !errors.Is(err, ErrMissingManifest) { // pruned since the listing
			defect = cmp.Or(defect, err)
		}
		for _, p := range batch {
			if p.Group == group {
				parts = append(parts, p)
			}
		}
	}
	slices.SortStableFunc(parts, func(a, b Part) int { return cmp.Compare(a.Index, b.Index) })
	return parts, defect
}

// openObject opens an object, which may be in a batch.
func (s Series) openObject(ctx context.Context, o Object) (io.ReadCloser, error) {
	if !isBatch(o.Name) {
		return s.Store.Get(ctx, o.Name)
	}
	parts, err := s.batch(ctx, o.Name)
	for _, p := range parts {
		if p.Object == o {
			return io.NopCloser(bytes.NewReader(p.content)), nil
		}
	}
	return nil, cmp.Or(err, ErrCorruptObject.errorf("%s has changed", o.Name))
}

// batchCache keeps the batches that a reader has downloaded, because all groups need the
// same ones, and a running cluster soon deletes them.
type batchCache struct{ byName sync.Map }

type cachedBatch struct {
	// loading is a lock that is held across the download.
	loading chan struct{}
	parts   []Part
}

func (s Series) batch(ctx context.Context, name string) (parts []Part, err error) {
	if s.batches == nil {
		return s.readBatch(ctx, name)
	}
	value, _ := s.batches.byName.LoadOrStore(name, &cachedBatch{loading: make(chan struct{}, 1)})
	cached := value.(*cachedBatch)
	select {
	case cached.loading <- struct{}{}:
		defer func() { <-cached.loading }()
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	if cached.parts == nil {
		cached.parts, err = s.readBatch(ctx, name)
	}
	return cached.parts, err
}

func (s Series) readBatch(ctx context.Context, name string) (parts []Part, err error) {
	var e envelope
	if err := getJSON(ctx, s.Store, name, &e); err != nil {
		return nil, err
	}
	var manifests []Manifest
	if err := e.open(s.Signer(), name, &manifests); err != nil {
		return nil, err
	}
	if len(e.Objects) != len(manifests) {
		return nil, ErrCorruptObject.errorf("%s has %d of %d objects", name, len(e.Objects), len(manifests))
	}
	for i, m := range manifests {
		m.Name, m.Object.Name = name, name
		parts = append(parts, Part{m, e.Objects[i]})
	}
	return parts, nil
}
