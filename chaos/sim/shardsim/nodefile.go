package shardsim

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"io/fs"
	"os"

	"github.com/edgereel/edgereel/storage"
	"github.com/edgereel/edgereel/storage/memfs"
)

// nodeFileName is the bbolt file that holds votes and node metadata.
const nodeFileName = "node.db"

// nodeFile mirrors node.db onto the simulated disk. bbolt can write only to a real
// file, so each commit is copied to the simulated disk afterwards. Like bbolt, the
// copy first writes and syncs the data pages, and then the two meta pages.
type nodeFile struct {
	path string
	disk *memfs.FS
}

func metaBytes() int { return 2 * os.Getpagesize() }

// restore replaces the real file with the simulated disk's version. It also rewrites
// the meta pages, as the store does when it opens.
func (n nodeFile) restore() error {
	b := n.disk.Bytes(nodeFileName)
	if b == nil {
		if err := os.Remove(n.path); !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		return nil
	}
	f, err := n.disk.Open(nodeFileName, false)
	if err == nil {
		_, err = f.WriteAt(bytes.Clone(b[:metaBytes()]), 0)
		err = errors.Join(err, f.Sync(), f.Close())
	}
	return errors.Join(err, os.WriteFile(n.path, b, 0o600))
}

// commit wraps inner so that a commit returns only once it is on the simulated disk.
func (n nodeFile) commit(inner storage.CommitFunc) storage.CommitFunc {
	return func(abandoned <-chan struct{}, commit func() error) error {
		return inner(abandoned, func() error {
			if err := commit(); err != nil {
				return err
			}
			return n.save(func() { pause(normalWriteLatency, abandoned) })
		})
	}
}

// pagesAt is the offset of the count of used pages in a bbolt meta page.
const pagesAt = 56

// used returns the contents of the pages that bbolt is using, and the size of the
// whole file. Most of the file is unused, preallocated space.
func (n nodeFile) used() (b []byte, size int64, err error) {
	f, err := os.Open(n.path)
	if err != nil {
		return nil, 0, err
	}
	defer func() { _ = f.Close() }() // only read
	if size, err = f.Seek(0, io.SeekEnd); err != nil {
		return nil, 0, err
	}
	b = make([]byte, metaBytes())
	if _, err := f.ReadAt(b, 0); err != nil {
		return nil, 0, err
	}
	page := uint64(os.Getpagesize())
	pages := max(2, binary.NativeEndian.Uint64(b[pagesAt:]), binary.NativeEndian.Uint64(b[page+pagesAt:]))
	b = make([]byte, page*min(pages, uint64(size)/page))
	_, err = f.ReadAt(b, 0)
	return b, size, err
}

// save writes the changed pages to the simulated disk. It runs the callback after it
// has synced the data pages and before it writes the meta pages.
func (n nodeFile) save(between func()) error {
	b, size, err := n.used()
	if err != nil {
		return err
	}
	old := n.disk.Bytes(nodeFileName)
	f, err := n.disk.Open(nodeFileName, old == nil)
	if err != nil {
		return err
	}
	defer func() { _ = f.Close() }() // the data is synced, or the save has failed anyway
	if int64(len(old)) < size {      // bbolt preallocates the file
		if _, err := f.WriteAt([]byte{0}, size-1); err != nil {
			return err
		}
		old = n.disk.Bytes(nodeFileName)
	}
	page := os.Getpagesize()
	write := func(from, to int) error {
		for at := from; at < to; at += page {
			if now := b[at : at+page]; !bytes.Equal(now, old[at:at+page]) {
				if _, err := f.WriteAt(now, int64(at)); err != nil {
					return err
				}
			}
		}
		return f.Sync()
	}
	if err := write(metaBytes(), len(b)); err != nil {
		return err
	}
	between()
	if err := write(0, metaBytes()); err != nil {
		return err
	}
	return n.disk.SyncDir()
}
