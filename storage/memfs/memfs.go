// Package memfs is an in-memory file system that simulates power loss. A crash may
// drop any unsynced sector and any suffix of the unsynced directory changes. It can
// also simulate a full disk and bit rot. Tests and simulations use it for logs,
// journals, snapshots and blobs.
//
// Synced data always survives Crash, and a dead process cannot write anything. The
// package is not designed for speed.
//
// # Concurrency
//
// An [FS] and its files are safe for concurrent use.
package memfs

import (
	"errors"
	"io"
	"maps"
	"math/rand/v2"
	"os"
	"path"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"

	"github.com/edgereel/edgereel/storage/internal/disk"
)

// sectorBytes is the unit that a disk writes atomically.
const sectorBytes = 512

// ErrDisk is returned for injected faults, and for writes after Exit or Crash.
var ErrDisk = errors.New("disk is broken")

// Fault decides whether an operation fails and, if so, whether it still takes effect.
// what is "create", "write", "sync", "rename", "remove" or "syncdir". It is called
// with the FS locked.
type Fault func(what, name string) (fail, persisted bool)

// FS is an in-memory directory tree.
type FS struct {
	mu     *sync.Mutex         // shared with the previous FS after Exit
	names  map[string]*memData // as the process sees them
	stable map[string]*memData
	moves  []move // unsynced directory changes, in order
	fault  Fault
	before func(what, name string)
	dead   bool // set by Exit and Crash; blocks all writes
	limit  int  // maximum total size in bytes; 0 means no limit
}

// move is a create, rename or remove, with the directories that it affects.
type move struct {
	apply   func(map[string]*memData)
	folders []string
}

type memData struct {
	now    []byte
	stable []byte
	dirty  []memWrite
}

type memWrite struct {
	at  int64
	b   []byte
	cut bool // truncate the file at this write's offset instead of writing
}

// New returns an empty folder.
func New() *FS {
	return &FS{mu: new(sync.Mutex), names: map[string]*memData{}, stable: map[string]*memData{}}
}

// on applies the write to the file content b and returns the result.
func (w memWrite) on(b []byte) []byte {
	if w.cut {
		return b[:min(w.at, int64(len(b)))]
	}
	return patch(b, w.at, w.b)
}

func patch(b []byte, at int64, p []byte) []byte {
	if n := at + int64(len(p)); n > int64(len(b)) {
		b = append(b, make([]byte, n-int64(len(b)))...)
	}
	copy(b[at:], p)
	return b
}

// SetFault installs f for all later changes and syncs. A nil f disables faults.
func (m *FS) SetFault(f Fault) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.fault = f
}

// SetBefore installs a hook that runs before every change and sync, with no lock held.
// It can sleep to simulate a slow disk, or block to simulate a hung one.
func (m *FS) SetBefore(f func(what, name string)) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.before = f
}

func (m *FS) wait(what, name string) {
	m.mu.Lock()
	f := m.before
	m.mu.Unlock()
	if f != nil {
		f(what, name)
	}
}

// step consults the fault hook. It returns whether to apply the operation and which
// error to report.
func (m *FS) step(what, name string) (bool, error) {
	if m.dead {
		return false, ErrDisk
	}
	if m.fault != nil {
		if fail, persisted := m.fault(what, name); fail {
			return persisted, ErrDisk
		}
	}
	return true, nil
}

// List returns the names in the root directory.
func (m *FS) List() ([]string, error) { return m.list("."), nil }

// list returns the names of the files and subdirectories in a directory.
func (m *FS) list(in string) []string {
	m.mu.Lock()
	defer m.mu.Unlock()
	names := map[string]bool{}
	for name := range m.names {
		inside, ok := strings.CutPrefix(name, in+"/")
		if in == "." {
			inside, ok = name, true
		}
		if ok {
			first, _, _ := strings.Cut(inside, "/")
			names[first] = true
		}
	}
	return slices.Collect(maps.Keys(names))
}

// Subdirectory returns a directory in this one. Subdirectories exist implicitly.
func (m *FS) Subdirectory(name string, _ bool) (disk.FS, error) { return m.In(name), nil }

// In returns a subdirectory, whose files appear in m as "name/file".
func (m *FS) In(name string) Folder { return Folder{m, name} }

// Folder is a subdirectory of an FS.
type Folder struct {
	fs   *FS
	name string
}

// Subdirectory returns a directory in this one.
func (f Folder) Subdirectory(name string, _ bool) (disk.FS, error) {
	return f.fs.In(path.Join(f.name, name)), nil
}

// List returns the names in the directory.
func (f Folder) List() ([]string, error) { return f.fs.list(f.name), nil }

// Open opens or creates a file.
func (f Folder) Open(name string, create bool) (disk.File, error) {
	return f.fs.Open(path.Join(f.name, name), create)
}

// Rename renames a file.
func (f Folder) Rename(from, to string) error {
	return f.fs.Rename(path.Join(f.name, from), path.Join(f.name, to))
}

// Remove removes a file.
func (f Folder) Remove(name string) error { return f.fs.Remove(path.Join(f.name, name)) }

// SyncDir makes the directory's changes durable.
func (f Folder) SyncDir() error { return f.fs.syncDir(f.name) }

func (m *FS) change(what, name string, f func(map[string]*memData), others ...string) error {
	m.wait(what, name)
	m.mu.Lock()
	defer m.mu.Unlock()
	goOn, err := m.step(what, name)
	if goOn {
		f(m.names)
		m.moves = append(m.moves, move{f, append(others, path.Dir(name))})
	}
	return err
}

// Open opens or creates a file.
func (m *FS) Open(name string, create bool) (disk.File, error) {
	m.mu.Lock()
	d := m.names[name]
	m.mu.Unlock()
	if create {
		if d != nil {
			return nil, os.ErrExist
		}
		d = &memData{}
		if err := m.change("create", name, func(n map[string]*memData) { n[name] = d }); err != nil {
			return nil, err
		}
	}
	if d == nil {
		return nil, os.ErrNotExist
	}
	return &memFile{fs: m, name: name, data: d}, nil
}

// Rename renames a file. It returns os.ErrNotExist if there is none.
func (m *FS) Rename(from, to string) error {
	var found atomic.Bool // a sync or a crash repeats the change in another goroutine
	err := m.change("rename", to, func(n map[string]*memData) {
		if d := n[from]; d != nil {
			n[to] = d
			delete(n, from)
			found.Store(true)
		}
	}, path.Dir(from))
	if err == nil && !found.Load() {
		return os.ErrNotExist
	}
	return err
}

// Remove removes a file.
func (m *FS) Remove(name string) error {
	return m.change("remove", name, func(n map[string]*memData) { delete(n, name) })
}

// SyncDir makes the root directory's changes durable. If it fails, the changes stay
// pending, whereas a failed file Sync forgets the pending writes. A real file system
// does not silently lose directory changes either: it becomes read-only if it cannot
// write its journal.
func (m *FS) SyncDir() error { return m.syncDir(".") }

// syncDir makes the changes in one directory durable, along with all earlier changes.
func (m *FS) syncDir(in string) error {
	m.wait("syncdir", in)
	m.mu.Lock()
	defer m.mu.Unlock()
	goOn, err := m.step("syncdir", in)
	for last := len(m.moves) - 1; goOn && last >= 0; last-- {
		if slices.Contains(m.moves[last].folders, in) {
			for _, done := range m.moves[:last+1] {
				done.apply(m.stable)
			}
			m.moves = slices.Clone(m.moves[last+1:])
			break
		}
	}
	return err
}

type memFile struct {
	fs     *FS
	name   string
	data   *memData
	closed bool
}

func (f *memFile) ReadAt(p []byte, at int64) (int, error) {
	f.fs.mu.Lock()
	defer f.fs.mu.Unlock()
	if f.closed {
		return 0, os.ErrClosed
	}
	n := 0
	if at < int64(len(f.data.now)) {
		n = copy(p, f.data.now[at:])
	}
	if n < len(p) {
		return n, io.EOF
	}
	return n, nil
}

func (f *memFile) WriteAt(p []byte, at int64) (int, error) {
	f.fs.wait("write", f.name)
	f.fs.mu.Lock()
	defer f.fs.mu.Unlock()
	if f.closed {
		return 0, os.ErrClosed
	}
	var full error
	if more := int(at) + len(p) - len(f.data.now); f.fs.limit > 0 && more > 0 && f.fs.total()+more > f.fs.limit {
		// Like a real disk, write the part that fits.
		p, full = p[:max(0, len(p)-(f.fs.total()+more-f.fs.limit))], syscall.ENOSPC
	}
	goOn, err := f.fs.step("write", f.name)
	if goOn && len(p) > 0 {
		f.write(memWrite{at: at, b: slices.Clone(p)})
	}
	if err != nil {
		return 0, err
	}
	return len(p), full
}

func (f *memFile) write(w memWrite) {
	f.data.now = w.on(f.data.now)
	f.data.dirty = append(f.data.dirty, w)
}

// Truncate shortens the file. It cannot extend it.
func (f *memFile) Truncate(size int64) error {
	f.fs.wait("write", f.name)
	f.fs.mu.Lock()
	defer f.fs.mu.Unlock()
	if f.closed {
		return os.ErrClosed
	}
	goOn, err := f.fs.step("write", f.name)
	if goOn {
		f.write(memWrite{at: size, cut: true})
	}
	return err
}

// Sync makes the file's content durable. As on Linux, a failed Sync marks the pages
// clean, so a later Sync does not write them.
func (f *memFile) Sync() error {
	f.fs.wait("sync", f.name)
	f.fs.mu.Lock()
	defer f.fs.mu.Unlock()
	goOn, err := f.fs.step("sync", f.name)
	if f.fs.dead {
		return err
	}
	if goOn {
		for _, w := range f.data.dirty {
			f.data.stable = w.on(f.data.stable)
		}
	}
	f.data.dirty = nil
	return err
}

func (f *memFile) Size() (int64, error) {
	f.fs.mu.Lock()
	defer f.fs.mu.Unlock()
	return int64(len(f.data.now)), nil
}

func (f *memFile) Close() error {
	f.fs.mu.Lock()
	defer f.fs.mu.Unlock()
	if f.closed {
		return os.ErrClosed
	}
	f.closed = true
	return nil
}

// Exit simulates a process exit without power loss, so all written data stays visible.
// It disables m and returns the FS for the next process.
func (m *FS) Exit() *FS {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.dead = true
	return &FS{mu: m.mu, names: m.names, stable: m.stable, moves: m.moves}
}

// Crash simulates a power loss. Synced data survives, along with random unsynced
// sectors and a random prefix of the unsynced directory changes. It disables m and
// returns the FS for the next process.
func (m *FS) Crash(r *rand.Rand) *FS {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.dead = true
	left := New()
	stable := maps.Clone(m.stable)
	for _, done := range m.moves[:r.IntN(len(m.moves)+1)] {
		done.apply(stable)
	}
	keep := r.Float64()
	for _, name := range slices.Sorted(maps.Keys(stable)) { // sorted for determinism
		d := stable[name]
		b := slices.Clone(d.stable)
		for _, w := range d.dirty {
			if w.cut && r.Float64() < keep {
				b = w.on(b)
			}
			for at := 0; at < len(w.b); at += sectorBytes {
				if r.Float64() < keep {
					b = patch(b, w.at+int64(at), w.b[at:min(at+sectorBytes, len(w.b))])
				}
			}
		}
		left.Put(name, b)
	}
	return left
}

// Clone returns a copy of the current contents in which everything is durable.
func (m *FS) Clone() *FS {
	m.mu.Lock()
	defer m.mu.Unlock()
	c := New()
	for name, d := range m.names {
		c.Put(name, d.now)
	}
	return c
}

// Put durably replaces a file's content, to simulate a manual edit or corruption.
func (m *FS) Put(name string, b []byte) {
	m.mu.Lock()
	defer m.mu.Unlock()
	d := m.names[name]
	if d == nil {
		d = &memData{}
		m.names[name], m.stable[name] = d, d
	}
	d.now, d.stable, d.dirty = slices.Clone(b), slices.Clone(b), nil
}

// Bytes returns a file's current content, or nil if it does not exist. The slice is
// not a copy, and changes to it are not tracked as writes.
func (m *FS) Bytes(name string) []byte {
	m.mu.Lock()
	defer m.mu.Unlock()
	if d := m.names[name]; d != nil {
		return d.now
	}
	return nil
}

// Flip flips one random bit and returns the name of the affected file, or "" if there
// is no data.
func (m *FS) Flip(r *rand.Rand) string {
	m.mu.Lock()
	defer m.mu.Unlock()
	at := r.IntN(max(m.total(), 1))
	for _, name := range slices.Sorted(maps.Keys(m.names)) {
		d := m.names[name]
		if at < len(d.now) {
			bit := byte(1) << r.IntN(8)
			d.now[at] ^= bit
			if at < len(d.stable) {
				d.stable[at] ^= bit
			}
			return name
		}
		at -= len(d.now)
	}
	return ""
}

// Drop removes a file immediately and durably.
func (m *FS) Drop(name string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	delete(m.names, name)
	delete(m.stable, name)
}

// Total returns the total size of all files.
func (m *FS) Total() int {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.total()
}

// SetLimit limits the total size of all files. Writes beyond it fail with ENOSPC. Zero
// removes the limit.
func (m *FS) SetLimit(bytes int) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.limit = bytes
}

func (m *FS) total() (n int) {
	for _, d := range m.names {
		n += len(d.now)
	}
	return n
}
