package table

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"os"
	"slices"
	"sync/atomic"
)

// MaxBytes is the maximum size of a table file.
const MaxBytes = 64 << 30

const (
	// pageBytes is how much of a file one checksum covers.
	pageBytes = 8 << 10
	scanBytes = 128 * pageBytes
)

// ErrUnreadable means that a disk failed, or that a file changed after it was opened. It
// implies nothing about the game, and another copy of the file may be intact.
var ErrUnreadable = errors.New("table: this copy of the file is corrupt or unreadable")

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// File is a table on disk. It keeps a checksum of each page, taken while the digest was
// computed, so a read returns either the bytes that the digest covers or an error. It is
// safe for concurrent use.
type File struct {
	file      *os.File
	size      int64
	digest    [32]byte
	checksums []uint32
	failure   atomic.Pointer[error]
}

// IsFile reports whether path is a readable, regular file that starts like a table.
func IsFile(path string) bool {
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() {
		return false
	}
	f, err := os.Open(path)
	if err != nil {
		return false
	}
	defer func() { _ = f.Close() }() // only read
	head := make([]byte, len(magicPrefix))
	_, err = f.ReadAt(head, 0)
	return err == nil && Is(head)
}

// OpenFile reads a file once to compute its digest, and keeps it open. It does not
// validate the content.
func OpenFile(ctx context.Context, path string) (*File, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, fmt.Errorf("open the table: %w", err)
	}
	f := &File{file: file}
	if err := f.scan(ctx); err != nil {
		return nil, errors.Join(err, file.Close())
	}
	return f, nil
}

func (f *File) scan(ctx context.Context) error {
	info, err := f.file.Stat()
	if err != nil {
		return f.fail(err)
	}
	if f.size = info.Size(); f.size > MaxBytes {
		return damaged("%s has %d bytes, and the limit is %d GiB", f.file.Name(), f.size, MaxBytes>>30)
	}
	f.checksums = make([]uint32, 0, f.size/pageBytes+1)
	sum, buffer := sha256.New(), make([]byte, min(scanBytes, f.size))
	for at := int64(0); at < f.size; at += scanBytes {
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		b := buffer[:min(scanBytes, f.size-at)]
		if _, err := f.file.ReadAt(b, at); err != nil {
			return f.fail(err)
		}
		sum.Write(b)
		for page := range slices.Chunk(b, pageBytes) {
			f.checksums = append(f.checksums, crc32.Checksum(page, castagnoli))
		}
	}
	sum.Sum(f.digest[:0])
	return nil
}

// Size returns the file's size in bytes.
func (f *File) Size() int64 { return f.size }

// Digest returns the file's SHA-256.
func (f *File) Digest() [32]byte { return f.digest }

// Game is like Open. The file must stay open while the game is in use.
func (f *File) Game() (*Game, error) { return Open(f, f.size, f.digest) }

// ReadAt implements io.ReaderAt. After one failure, every read fails. A game must not go
// on with only its readable rounds, because they have a different RTP.
func (f *File) ReadAt(b []byte, at int64) (int, error) {
	if err := f.Err(); err != nil {
		return 0, err
	}
	if at < 0 || at >= f.size {
		return 0, io.EOF
	}
	next := at / pageBytes
	from, to := next*pageBytes, (at+int64(len(b))+pageBytes-1)/pageBytes*pageBytes
	pages := make([]byte, min(to, f.size)-from)
	if _, err := f.file.ReadAt(pages, from); err != nil {
		return 0, f.fail(err)
	}
	for page := range slices.Chunk(pages, pageBytes) {
		if crc32.Checksum(page, castagnoli) != f.checksums[next] {
			return 0, f.fail(fmt.Errorf("the page at offset %d has changed", next*pageBytes))
		}
		next++
	}
	n := copy(b, pages[at-from:])
	if n < len(b) {
		return n, io.EOF
	}
	return n, nil
}

func (f *File) fail(cause error) error {
	f.failure.CompareAndSwap(nil, new(fmt.Errorf("%w: %s: %w", ErrUnreadable, f.file.Name(), cause)))
	return f.Err()
}

// Err returns the first failure to read the file, which wraps ErrUnreadable. It returns nil
// if there was none, or if f is nil.
func (f *File) Err() error {
	if f == nil || f.failure.Load() == nil {
		return nil
	}
	return *f.failure.Load()
}

// Close closes the file, unless f is nil.
func (f *File) Close() error {
	if f == nil {
		return nil
	}
	return f.file.Close()
}
