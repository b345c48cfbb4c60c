package keyfiles

import (
	"bufio"
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"os"
	"slices"
	"sync"

	"github.com/edgereel/edgereel/internal/util/durable"
	"github.com/edgereel/edgereel/wallet"
)

// A page of a run has up to pageKeys keys, and ends with a checksum.
const (
	pageBytes = 4096
	pageKeys  = 255
	keyBytes  = len(wallet.ID{})
)

const runSuffix = ".index"

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// A run is an immutable B-tree with the keys of the files from number first up to number end. Its
// file holds the sorted keys, then the first key of each of those pages, and so on up to one page.
type run struct {
	first, end int
	keys       int64
	// name depends on the files' digests, so that a run of another history is never used.
	name string
}

func runOf(files []wallet.KeyFile, first, end int) run {
	r, sum := run{first: first, end: end}, sha256.New()
	for _, f := range files[first:end] {
		r.keys += int64(f.Keys)
		sum.Write(f.Digest[:])
	}
	r.name = fmt.Sprintf("%d-%d-%x%s", first, end, sum.Sum(nil)[:16], runSuffix)
	return r
}

// A level of a run has a number of keys, from a page on.
type level struct{ keys, firstPage int64 }

// levels returns the run's levels, with the root last.
func (r run) levels() []level {
	levels := []level{{keys: r.keys}}
	for l := levels[0]; l.keys > pageKeys; levels = append(levels, l) {
		pages := (l.keys + pageKeys - 1) / pageKeys
		l = level{keys: pages, firstPage: l.firstPage + pages}
	}
	return levels
}

// checksum also covers the page's place, which exposes a misdirected write.
func (r run) checksum(page []byte, number int64) uint32 {
	return crc32.Update(crc32.Checksum(fmt.Append(nil, r.name, number), castagnoli), castagnoli, page[:pageBytes-crc32.Size])
}

// pageBuffer is the memory for reading one page.
type pageBuffer struct {
	bytes [pageBytes]byte
	keys  [pageKeys]wallet.ID
}

// pageBuffers keeps a payment's allocations from growing with the index.
var pageBuffers = sync.Pool{New: func() any { return new(pageBuffer) }}

// readPage returns the keys of a level's page. They are valid until the buffer is used again.
func (r run) readPage(file io.ReaderAt, l level, number int64, buffer *pageBuffer) ([]wallet.ID, error) {
	page, at := buffer.bytes[:], l.firstPage+number
	_, err := file.ReadAt(page, at*pageBytes)
	if err != nil && !errors.Is(err, io.EOF) {
		return nil, err
	}
	if err != nil || binary.BigEndian.Uint32(page[pageBytes-crc32.Size:]) != r.checksum(page, at) {
		return nil, fmt.Errorf("page %d of %s is %w", at, r.name, errCorrupt)
	}
	keys := buffer.keys[:min(pageKeys, l.keys-number*pageKeys)]
	for i := range keys {
		keys[i] = wallet.ID(page[i*keyBytes:])
	}
	return keys, nil
}

func compare(a, b wallet.ID) int { return bytes.Compare(a[:], b[:]) }

// contains reads at most one page of each level.
func (r run) contains(file io.ReaderAt, key wallet.ID) (bool, error) {
	buffer := pageBuffers.Get().(*pageBuffer)
	defer pageBuffers.Put(buffer)
	var number int64
	for _, l := range slices.Backward(r.levels()) {
		keys, err := r.readPage(file, l, number, buffer)
		if err != nil {
			return false, err
		}
		i, found := slices.BinarySearchFunc(keys, key, compare)
		if found || i == 0 {
			return found, nil
		}
		number = number*pageKeys + int64(i-1)
	}
	return false, nil
}

// A source yields sorted keys in batches. keys is what remains of the current one.
type source struct {
	keys []wallet.ID
	// next is nil, or returns no keys, at the end.
	next func() ([]wallet.ID, error)
}

// pop takes the smallest key of all sources.
func pop(sources []source) (wallet.ID, error) {
	var least *source
	for i := range sources {
		s := &sources[i]
		if len(s.keys) == 0 && s.next != nil {
			var err error
			if s.keys, err = s.next(); err != nil {
				return wallet.ID{}, err
			} else if len(s.keys) == 0 {
				s.next = nil
			}
		}
		if len(s.keys) > 0 && (least == nil || compare(s.keys[0], least.keys[0]) < 0) {
			least = s
		}
	}
	if least == nil {
		return wallet.ID{}, io.ErrUnexpectedEOF
	}
	key := least.keys[0]
	least.keys = least.keys[1:]
	return key, nil
}

// write merges sources into the run's file.
func (r run) write(ctx context.Context, dir Dir, sources []source) error {
	return durable.Write(dir.join(r.name), 0o600, func(file *os.File) error {
		out, page := bufio.NewWriterSize(file, 16*pageBytes), make([]byte, pageBytes)
		for _, l := range r.levels() {
			var above []wallet.ID
			for done := int64(0); done < l.keys; done += pageKeys {
				clear(page)
				for i := range int(min(pageKeys, l.keys-done)) {
					key, err := pop(sources)
					if err != nil {
						return err
					}
					copy(page[i*keyBytes:], key[:])
				}
				above = append(above, wallet.ID(page))
				binary.BigEndian.PutUint32(page[pageBytes-crc32.Size:], r.checksum(page, l.firstPage+done/pageKeys))
				if _, err := out.Write(page); err != nil || ctx.Err() != nil {
					return errors.Join(err, ctx.Err())
				}
			}
			sources = []source{{keys: above}}
		}
		return out.Flush()
	})
}
