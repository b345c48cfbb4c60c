package blobs

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/edgereel/edgereel/internal/durable"
	"github.com/edgereel/edgereel/storage"
)

// Config sets the location and limits of a Store.
type Config struct {
	// Dir is the store's directory. It is created if necessary.
	Dir string
	// MaxBytes limits the size of one blob. The default is 1 GiB.
	MaxBytes int64
	// MaxPartials and MaxPartialBytes limit the number and total declared size of
	// unfinished uploads. The defaults are 32 and 4 GiB.
	MaxPartials     int
	MaxPartialBytes int64
	// PartialTTL is the idle time after which an upload is discarded. The default is
	// an hour.
	PartialTTL time.Duration
	// Now is the clock for PartialTTL. The default is time.Now.
	Now    func() time.Time
	Logger *slog.Logger
	// Sync makes a file or directory durable. The default is fsync. Tests use it to
	// inject failures.
	Sync func(*os.File) error
	// FS replaces the directory Dir if it is not nil. [Store.Open] always reads from
	// Dir.
	FS storage.Tree
	// HasSpace, if set, reports whether the disk can spare more bytes for a large blob.
	HasSpace func(bytes int64) bool
}

const (
	tempDir       = "tmp"
	partialDir    = "partial"
	damagedSuffix = ".damaged"
)

// Store holds one node's blobs. mu guards the fields below it and is never held during
// I/O.
type Store struct {
	cfg   Config
	files storage.Tree

	movedAside atomic.Uint64

	mu       sync.Mutex
	puts     int // counter for temporary file names
	partials map[Digest]*partial
	settled  map[Digest]bool // blobs whose directory entries this process has synced
	closed   bool
}

// Open opens or creates a store. It removes temporary files left by a crash and
// restores unfinished uploads.
func Open(cfg Config) (*Store, error) {
	if cfg.Dir == "" {
		return nil, errors.New("open blobs: Dir must be set")
	}
	if cfg.MaxBytes <= 0 {
		cfg.MaxBytes = 1 << 30
	}
	if cfg.MaxPartials <= 0 {
		cfg.MaxPartials = 32
	}
	if cfg.MaxPartialBytes <= 0 {
		cfg.MaxPartialBytes = 4 << 30
	}
	if cfg.PartialTTL <= 0 {
		cfg.PartialTTL = time.Hour
	}
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	if cfg.Logger == nil {
		cfg.Logger = slog.New(slog.DiscardHandler)
	}
	if cfg.Sync == nil {
		cfg.Sync = (*os.File).Sync
	}
	s := &Store{cfg: cfg, files: cfg.FS, partials: map[Digest]*partial{}, settled: map[Digest]bool{}}
	if err := s.open(); err != nil {
		return nil, fmt.Errorf("open blobs in %s: %w", cfg.Dir, err)
	}
	return s, nil
}

func (s *Store) open() error {
	if s.files == nil {
		if err := s.makeFolders(); err != nil {
			return err
		}
	}
	left, err := s.list(tempDir)
	for _, name := range left {
		err = errors.Join(err, s.files.Remove(tempDir+"/"+name))
	}
	if err != nil {
		return err
	}
	return s.loadPartials()
}

func (s *Store) makeFolders() error {
	for _, name := range []string{tempDir, partialDir} {
		if err := os.MkdirAll(filepath.Join(s.cfg.Dir, name), 0o700); err != nil {
			return err
		}
	}
	for _, dir := range []string{filepath.Dir(s.cfg.Dir), s.cfg.Dir} {
		if err := durable.SyncDir(dir); err != nil {
			return err
		}
	}
	s.files = folder{storage.Dir(s.cfg.Dir), s.cfg.Sync}
	return nil
}

// list returns the names in a subdirectory.
func (s *Store) list(name string) ([]string, error) {
	inside, err := s.files.Subdirectory(name, false)
	if err != nil {
		return nil, err
	}
	return inside.List()
}

// Close makes later calls fail with ErrClosed. The store has no background work to
// wait for.
func (s *Store) Close() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.closed = true
	return nil
}

func (s *Store) usable() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed {
		return ErrClosed
	}
	return nil
}

// Put stores a blob of size bytes from r and returns once it is durable. If the blob
// already exists, r is not read. Nothing is stored if the size or digest does not
// match.
func (s *Store) Put(d Digest, size int64, r io.Reader) error {
	if err := s.put(d, size, r); err != nil {
		return fmt.Errorf("store blob: %w", err)
	}
	return nil
}

func (s *Store) put(d Digest, size int64, r io.Reader) error {
	if err := s.usable(); err != nil {
		return err
	}
	if size < 0 || size > s.cfg.MaxBytes {
		return fmt.Errorf("%w: %d bytes, at most %d", ErrTooLarge, size, s.cfg.MaxBytes)
	}
	if s.Has(d) {
		return s.settle(d)
	}
	s.mu.Lock()
	s.puts++
	name := fmt.Sprintf("%s/put-%d", tempDir, s.puts)
	s.mu.Unlock()
	f, err := s.files.Open(name, true)
	if err != nil {
		return err
	}
	sum := sha256.New()
	// Read one extra byte to detect input that is too long.
	n, err := io.Copy(io.MultiWriter(&stepWriter{store: s, file: f, size: size}, sum), io.LimitReader(r, size+1))
	if err == nil && n != size {
		err = &SizeError{Digest: d, Want: size, Got: n}
	}
	if got := Digest(sum.Sum(nil)); err == nil && got != d {
		err = &DigestError{Want: d, Got: got, Size: size}
	}
	if err = finish(f, err); err == nil {
		err = s.install(name, d)
	}
	if err != nil {
		_ = s.files.Remove(name)
	}
	return err
}

// finish syncs and closes a written file.
func finish(f storage.File, err error) error {
	if err == nil {
		err = f.Sync()
	}
	if cerr := f.Close(); err == nil {
		err = cerr
	}
	return err
}

// install durably renames a complete, synced file to its final name.
func (s *Store) install(from string, d Digest) error {
	to := nameOf(d)
	dir, err := s.files.Subdirectory(path.Dir(to), true)
	if err != nil {
		return err
	}
	s.mu.Lock()
	delete(s.settled, d) // any earlier sync was for a file that has since been removed
	s.mu.Unlock()
	if err := s.files.Rename(from, to); err != nil {
		return err
	}
	if err := dir.SyncDir(); err != nil {
		// After a failed fsync, a second fsync can succeed without writing anything.
		// Remove the file instead of retrying, so that the caller has to store the
		// blob again.
		return errors.Join(err, s.files.Remove(to))
	}
	s.mu.Lock()
	s.settled[d] = true
	s.mu.Unlock()
	return nil
}

// settle syncs the directory entry of an existing blob. An earlier process may have
// exited between the rename and the sync.
func (s *Store) settle(d Digest) error {
	s.mu.Lock()
	done := s.settled[d]
	s.mu.Unlock()
	if done {
		return nil
	}
	if err := s.syncNames(d); err != nil {
		return err
	}
	s.mu.Lock()
	s.settled[d] = true
	s.mu.Unlock()
	return nil
}

// syncNames syncs the directory that contains a blob.
func (s *Store) syncNames(d Digest) error {
	dir, err := s.files.Subdirectory(path.Dir(nameOf(d)), false)
	if err != nil {
		return err
	}
	return dir.SyncDir()
}

// nameOf returns a blob's path relative to the store.
func nameOf(d Digest) string {
	name := d.String()
	return name[:2] + "/" + name
}

// Has reports whether the blob is stored.
func (s *Store) Has(d Digest) bool {
	_, err := s.Stat(d)
	return err == nil
}

// Stat returns the size of a blob in bytes.
func (s *Store) Stat(d Digest) (int64, error) {
	size, err := s.sizeOf(nameOf(d))
	if err != nil {
		return 0, missing(d, err)
	}
	return size, nil
}

func missing(d Digest, err error) error {
	if errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("%s: %w", d, ErrNotFound)
	}
	return err
}

// Open opens a blob for random access without verifying it. Callers that depend on the
// content must verify it themselves or use Read.
func (s *Store) Open(d Digest) (*os.File, error) {
	if err := s.usable(); err != nil {
		return nil, fmt.Errorf("open blob: %w", err)
	}
	f, err := os.Open(filepath.Join(s.cfg.Dir, nameOf(d)))
	if err != nil {
		return nil, fmt.Errorf("open blob: %w", missing(d, err))
	}
	return f, nil
}

// stream returns a reader for a blob's unverified content.
func (s *Store) stream(d Digest) (io.Reader, io.Closer, error) {
	if err := s.usable(); err != nil {
		return nil, nil, fmt.Errorf("open blob: %w", err)
	}
	f, err := s.files.Open(nameOf(d), false)
	if err != nil {
		return nil, nil, fmt.Errorf("open blob: %w", missing(d, err))
	}
	size, err := f.Size()
	if err != nil {
		return nil, nil, fmt.Errorf("open blob: %w", errors.Join(err, f.Close()))
	}
	return io.NewSectionReader(f, 0, size), f, nil
}

// Read returns the verified content of a blob. If the file is corrupt, Read moves it
// aside and returns a *DamageError.
func (s *Store) Read(d Digest) ([]byte, error) {
	r, f, err := s.stream(d)
	if err != nil {
		return nil, err
	}
	data, err := io.ReadAll(r)
	_ = f.Close()
	if err != nil {
		return nil, fmt.Errorf("read blob %s: %w", d, err)
	}
	if got := Digest(sha256.Sum256(data)); got != d {
		return nil, s.MoveAside(d, got)
	}
	return data, nil
}

// Verify checks a blob against its digest without loading it into memory. If the file
// is corrupt, Verify moves it aside and returns a *DamageError.
func (s *Store) Verify(d Digest) error { return s.VerifyContext(context.Background(), d) }

// VerifyContext is like Verify, but stops when ctx is done.
func (s *Store) VerifyContext(ctx context.Context, d Digest) error {
	r, f, err := s.stream(d)
	if err != nil {
		return err
	}
	sum := sha256.New()
	err = copyUntilDone(ctx, sum, r)
	_ = f.Close()
	if err != nil {
		return fmt.Errorf("read blob %s: %w", d, err)
	}
	if got := Digest(sum.Sum(nil)); got != d {
		return s.MoveAside(d, got)
	}
	return nil
}

// MoveAside renames a corrupt blob so that it can be inspected. It overwrites any
// earlier corrupt copy of that blob, and always returns a *DamageError. got is the
// digest that was found, or zero if the file cannot be read.
func (s *Store) MoveAside(d, got Digest) error {
	aside := nameOf(d) + damagedSuffix
	damage := &DamageError{Digest: d, Got: got, File: filepath.Join(s.cfg.Dir, aside)}
	s.cfg.Logger.Error("a stored blob is damaged", "digest", d.String(), "found", got.String(), "moved_to", damage.File)
	err := s.files.Rename(nameOf(d), aside)
	if err == nil {
		s.movedAside.Add(1)
		err = s.syncNames(d)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return errors.Join(damage, fmt.Errorf("move it aside: %w", err))
	}
	return damage
}

// MovedAside returns how many corrupt blobs have been moved aside since the store was opened.
func (s *Store) MovedAside() uint64 { return s.movedAside.Load() }

// List returns the sorted digests of all blobs.
func (s *Store) List() ([]Digest, error) {
	var all []Digest
	folders, err := s.files.List()
	if err != nil {
		return nil, fmt.Errorf("list blobs: %w", err)
	}
	for _, folder := range folders {
		if len(folder) != 2 {
			continue
		}
		names, err := s.list(folder)
		if err != nil {
			return nil, fmt.Errorf("list blobs: %w", err)
		}
		for _, name := range names {
			if d, err := ParseDigest(name); err == nil && strings.HasPrefix(name, folder) {
				all = append(all, d)
			}
		}
	}
	slices.SortFunc(all, func(a, b Digest) int { return slices.Compare(a[:], b[:]) })
	return all, nil
}

// Delete removes a blob. It returns nil if the blob does not exist.
func (s *Store) Delete(d Digest) error {
	if err := s.files.Remove(nameOf(d)); errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return fmt.Errorf("delete blob: %w", err)
	}
	if err := s.syncNames(d); err != nil {
		return fmt.Errorf("delete blob: %w", err)
	}
	return nil
}
