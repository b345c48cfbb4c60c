// Package archive keeps old journal segments and packs, compressed and encrypted, in a target
// of the same kind that backups use. storage/FORMAT.md describes the objects.
package archive

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/seeds"
	"github.com/edgereel/edgereel/storage"
	"github.com/edgereel/edgereel/storage/journal"
	"github.com/edgereel/edgereel/storage/objectstore"
	"github.com/edgereel/edgereel/storage/objectstore/target"
)

// objectSuffix follows a segment's name in the target.
const objectSuffix = ".zst.age"

// Archive is a node's storage.archive.target. A nil Archive means that none is set.
type Archive struct {
	store objectstore.Ranged
	// folder holds the plain segments from before the target was set, or is nil.
	folder *objectstore.Detached
	key    [32]byte
	codec  codec
	now    func() time.Time
	// lifetime ends with StopReading.
	lifetime context.Context
	quit     context.CancelFunc
}

// Open returns the archive of a voter, or nil if it has no target. It does not contact
// the target.
func Open(cfg *config.Config, now func() time.Time) (*Archive, error) {
	settings := cfg.Storage.Archive
	if settings.Target.URL == "" || len(cfg.Votes()) == 0 && !cfg.HasRole(config.RoleVoter) {
		return nil, nil
	}
	directory, err := seeds.LoadDirectory(cfg.Keys.Directory, nil)
	if err != nil {
		return nil, fmt.Errorf("load the key of the archive: %w", err)
	}
	a := &Archive{now: now, key: directory.ArchiveKey()}
	if a.codec, err = newCodec(a.key); err != nil {
		return nil, err
	}
	if a.store, err = target.OpenDetached(settings.Target); err != nil {
		return nil, fmt.Errorf("storage.archive: %w", err)
	}
	if settings.Folder != "" {
		a.folder = new(objectstore.Dir{Root: settings.Folder}.Detached())
	}
	a.lifetime, a.quit = context.WithCancel(context.Background())
	return a, nil
}

// StopReading cancels current and future downloads.
func (a *Archive) StopReading() {
	if a != nil {
		a.quit()
	}
}

// Close calls StopReading and releases the connections to the target.
func (a *Archive) Close() error {
	if a == nil {
		return nil
	}
	a.StopReading()
	return a.store.Close()
}

// Shard returns a shard's part of the archive, or nil if a is nil. Its location omits
// the cluster ID, because a recovered cluster must still read the old segments.
func (a *Archive) Shard(id uint32) journal.SegmentArchive {
	if a == nil {
		return nil
	}
	return &shardArchive{Archive: a, shard: id, prefix: fmt.Sprintf("%08x/", id), cache: newCache(a.now)}
}

var _ journal.PackArchive = (*shardArchive)(nil)

type shardArchive struct {
	*Archive

	shard  uint32
	prefix string
	cache  *cache
}

func (s *shardArchive) String() string { return s.store.String() + "/" + path.Clean(s.prefix) }

func (s *shardArchive) Put(ctx context.Context, ref journal.SegmentRef, data []byte) error {
	object, err := s.codec.encode(data)
	if err != nil {
		return err
	}
	if err := s.store.Put(ctx, s.prefix+ref.ArchiveName()+objectSuffix, bytes.NewReader(object)); err != nil {
		return err
	}
	return s.cache.evict(ctx, ref) // the journal reads the segment back to verify it
}

// whileReading returns a context that also ends with StopReading.
func (a *Archive) whileReading(ctx context.Context) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(ctx)
	stop := context.AfterFunc(a.lifetime, cancel)
	return ctx, func() { stop(); cancel() }
}

// asNotExist makes the error for an absent object match [fs.ErrNotExist], as the journal expects.
func asNotExist(err error) error {
	if errors.Is(err, objectstore.ErrNotFound) {
		return fmt.Errorf("%w: %w", err, fs.ErrNotExist)
	}
	return err
}

func (s *shardArchive) Open(ctx context.Context, ref journal.SegmentRef) (journal.ArchivedSegment, error) {
	ctx, cancel := s.whileReading(ctx)
	defer cancel()
	data, err := s.cache.get(ctx, ref, s.download)
	if err != nil {
		return nil, asNotExist(err)
	}
	return segment{bytes.NewReader(data)}, nil
}

// download reads the whole object before decoding it, so that a network error is never
// reported as corruption.
func (s *shardArchive) download(ctx context.Context, ref journal.SegmentRef) ([]byte, error) {
	name := s.prefix + ref.ArchiveName()
	object, err := readObject(ctx, s.store, name+objectSuffix)
	if errors.Is(err, objectstore.ErrNotFound) && s.folder != nil {
		if err := s.checkFolder(ctx); err != nil {
			return nil, err
		}
		return readObject(ctx, s.folder, name)
	}
	if err != nil {
		return nil, err
	}
	data, err := s.codec.decode(object)
	if err != nil {
		return nil, &storage.DamageError{File: s.store.String() + "/" + name + objectSuffix, Group: s.shard, Index: ref.First, Offset: -1, Reason: err.Error()}
	}
	return data, nil
}

// checkFolder fails if storage.archive.folder looks like a bare mount point. Its segments
// would otherwise count as lost, because the target is reachable and lacks them.
func (a *Archive) checkFolder(ctx context.Context) error {
	if a.folder == nil {
		return nil
	}
	dirs, err := a.folder.Dirs(ctx, "")
	if err == nil && len(dirs) == 0 {
		return fmt.Errorf("%s is empty; mount it, or remove storage.archive.folder from node.yaml if it holds no segments", a.folder)
	}
	return err
}

func readObject(ctx context.Context, store objectstore.Store, name string) ([]byte, error) {
	body, err := store.Get(ctx, name)
	if err != nil {
		return nil, err
	}
	defer body.Close()
	return io.ReadAll(io.LimitReader(body, maxSegmentBytes))
}

func (s *shardArchive) stores() []objectstore.Store {
	if s.folder == nil {
		return []objectstore.Store{s.store}
	}
	return []objectstore.Store{s.store, s.folder}
}

func (s *shardArchive) List(ctx context.Context, dir string) ([]string, error) {
	if err := s.checkFolder(ctx); err != nil {
		return nil, err
	}
	return s.list(ctx, dir, s.stores()...)
}

func (s *shardArchive) list(ctx context.Context, dir string, stores ...objectstore.Store) (names []string, err error) {
	for _, store := range stores {
		for object, err := range store.List(ctx, s.prefix+dir+"/", "") {
			if err != nil {
				return nil, err
			}
			names = append(names, strings.TrimSuffix(strings.TrimSuffix(path.Base(object.Name), objectSuffix), encryptedSuffix))
		}
	}
	slices.Sort(names)
	return slices.Compact(names), nil
}

func (s *shardArchive) Available(ctx context.Context, used bool) error {
	found := false
	for _, store := range s.stores() {
		dirs, err := store.Dirs(ctx, "")
		if err != nil {
			return err
		}
		found = found || slices.Contains(dirs, path.Clean(s.prefix))
	}
	if used && !found {
		return errors.New("it has none of this shard's archived segments; check storage.archive in node.yaml, and that the storage is mounted")
	}
	return nil
}

// segment is a downloaded segment.
type segment struct{ *bytes.Reader }

func (segment) Close() error           { return nil }
func (s segment) Size() (int64, error) { return s.Reader.Size(), nil }
