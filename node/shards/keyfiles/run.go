package keyfiles

import (
	"bufio"
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"math/bits"
	"os"
	"slices"
	"sort"
	"sync"

	"github.com/edgereel/edgereel/wallet"
)

// A page of a run has up to pageKeys entries, and ends with a checksum.
const (
	pageBytes  = 4096
	entryBytes = 28
	pageKeys   = (pageBytes - crc32.Size) / entryBytes
	// cachedPages limits the upper levels of a run that are kept in memory.
	cachedPages = 64
)

const (
	runSuffix = ".index"
	// runFormat is part of every run's name, so that the runs of other releases are replaced.
	runFormat = "2"
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// An entry is a key, the number of its file, the offset of its record there, and the checksum of
// that record. The offset is 0 if the key has no record.
type entry [entryBytes]byte

func newEntry(r wallet.KeyRecord, file, offset int) (e entry) {
	copy(e[:], r.Key[:])
	binary.BigEndian.PutUint32(e[16:], uint32(file))
	if len(r.Record) > 0 {
		binary.BigEndian.PutUint32(e[20:], uint32(offset))
		binary.BigEndian.PutUint32(e[24:], crc32.Checksum(r.Record, castagnoli))
	}
	return e
}

func (e *entry) file() int        { return int(binary.BigEndian.Uint32(e[16:])) }
func (e *entry) offset() int64    { return int64(binary.BigEndian.Uint32(e[20:])) }
func (e *entry) checksum() uint32 { return binary.BigEndian.Uint32(e[24:]) }

// compareKeys compares the keys at the start of a and b.
func compareKeys(a, b []byte) int {
	if x, y := binary.BigEndian.Uint64(a), binary.BigEndian.Uint64(b); x != y {
		return cmp.Compare(x, y)
	}
	return cmp.Compare(binary.BigEndian.Uint64(a[8:]), binary.BigEndian.Uint64(b[8:]))
}

// entries holds concatenated entries in the ascending order of their keys.
type entries []byte

// sortEntries sorts a list and concatenates it. Keys are hashes, so a counting sort by their first
// bits leaves little to compare.
func sortEntries(list []entry) entries {
	shift := 32 - bits.Len(uint(len(list)))
	bucketOf := func(e *entry) uint32 { return binary.BigEndian.Uint32(e[:]) >> shift }
	next := make([]int32, 1<<(32-shift)+1)
	for i := range list {
		next[bucketOf(&list[i])+1]++
	}
	for i := 1; i < len(next); i++ {
		next[i] += next[i-1]
	}
	sorted := make([]entry, len(list))
	for i := range list {
		bucket := bucketOf(&list[i])
		sorted[next[bucket]] = list[i]
		next[bucket]++
	}
	first := int32(0)
	for _, end := range next {
		if end-first > 1 {
			slices.SortFunc(sorted[first:end], func(a, b entry) int { return compareKeys(a[:], b[:]) })
		}
		first = end
	}
	all := make(entries, 0, len(list)*entryBytes)
	for i := range sorted {
		all = append(all, sorted[i][:]...)
	}
	return all
}

// search returns the position of the last entry that is not after key, or -1. If that entry has
// the key, search returns it too.
func (all entries) search(key *wallet.ID) (at int, e entry, found bool) {
	at = sort.Search(len(all)/entryBytes, func(i int) bool { return compareKeys(all[i*entryBytes:], key[:]) > 0 }) - 1
	if at < 0 || compareKeys(all[at*entryBytes:], key[:]) != 0 {
		return at, e, false
	}
	return at, entry(all[at*entryBytes:]), true
}

// A run is an immutable B-tree with the keys of the files from number first up to number end. Its
// file holds the sorted entries, then the first entry of each of those pages, and so on up to one page.
type run struct {
	first, end int
	keys       int64
	// name depends on the files' digests, so that a run of another history is never used.
	name string
	seed uint32
}

func runOf(files []wallet.KeyFile, first, end int) run {
	r, sum := run{first: first, end: end}, sha256.New()
	sum.Write([]byte(runFormat))
	for i := first; i < end; i++ {
		r.keys += int64(files[i].Keys)
		sum.Write(files[i].Digest[:])
	}
	r.name = fmt.Sprintf("%d-%d-%x%s", first, end, sum.Sum(nil)[:16], runSuffix)
	r.seed = crc32.Checksum([]byte(r.name), castagnoli)
	return r
}

// A level of a run has a number of keys, from a page on.
type level struct{ keys, firstPage int64 }

func (l level) pages() int64 { return (l.keys + pageKeys - 1) / pageKeys }

// levels returns the run's levels, with the root last.
func (r run) levels() []level {
	levels := []level{{keys: r.keys}}
	for l := levels[0]; l.keys > pageKeys; levels = append(levels, l) {
		l = level{keys: l.pages(), firstPage: l.firstPage + l.pages()}
	}
	return levels
}

// checksum also covers the page's place, which exposes a misdirected write.
func (r run) checksum(page []byte, number int64) uint32 {
	return crc32.Update(r.seed^uint32(number), castagnoli, page[:pageBytes-crc32.Size])
}

type pageBuffer [pageBytes]byte

// pageBuffers keeps a payment's allocations from growing with the index.
var pageBuffers = sync.Pool{New: func() any { return new(pageBuffer) }}

// readPage returns the entries of a level's page. They are valid until the buffer is used again.
func (r run) readPage(file io.ReaderAt, l level, number int64, page *pageBuffer) (entries, error) {
	at := l.firstPage + number
	_, err := file.ReadAt(page[:], at*pageBytes)
	if err != nil && !errors.Is(err, io.EOF) {
		return nil, err
	}
	if err != nil || binary.BigEndian.Uint32(page[pageBytes-crc32.Size:]) != r.checksum(page[:], at) {
		return nil, fmt.Errorf("page %d of %s is %w", at, r.name, errCorrupt)
	}
	return page[:min(pageKeys, l.keys-number*pageKeys)*entryBytes], nil
}

// An openRun serves look-ups. It has the largest level that fits into cachedPages in memory.
type openRun struct {
	run

	file *os.File
	top  entries
	// below are the levels under top, with the lowest first.
	below []level
}

func (r run) open(dir Dir) (*openRun, error) {
	file, err := os.Open(dir.join(r.name))
	if err != nil {
		return nil, err
	}
	levels := r.levels()
	top := slices.IndexFunc(levels, func(l level) bool { return l.pages() <= cachedPages })
	o, buffer := &openRun{run: r, file: file, top: make(entries, 0, levels[top].keys*entryBytes), below: levels[:top]}, new(pageBuffer)
	for number := range levels[top].pages() {
		page, err := r.readPage(file, levels[top], number, buffer)
		if err != nil {
			return nil, errors.Join(err, file.Close())
		}
		o.top = append(o.top, page...)
	}
	return o, nil
}

// find appends the entries of those keys that the run has. It reads at most one page of each level
// for a key, and none if the key belongs on the same page as the one before. That is usual, because
// the keys of one transaction id share their first half.
func (o *openRun) find(keys []wallet.ID, hits []entry) ([]entry, error) {
	buffer := pageBuffers.Get().(*pageBuffer)
	defer pageBuffers.Put(buffer)
	var page entries
	for i := range keys {
		at, e, found := page.search(&keys[i])
		if onPage := found || at >= 0 && at < len(page)/entryBytes-1; !onPage {
			at, e, found = o.top.search(&keys[i])
			number := int64(at)
			for depth := len(o.below) - 1; depth >= 0 && at >= 0 && !found; depth-- {
				read, err := o.readPage(o.file, o.below[depth], number, buffer)
				if err != nil {
					return nil, err
				}
				if page = nil; depth == 0 {
					page = read
				}
				at, e, found = read.search(&keys[i])
				number = number*pageKeys + int64(at)
			}
		}
		if found {
			hits = append(hits, e)
		}
	}
	return hits, nil
}

// A source yields sorted entries in batches. batch is what remains of the current one.
type source struct {
	batch entries
	// next is nil, or returns no entries, at the end.
	next func() (entries, error)
}

// pop takes the smallest entry of all sources. It is valid until the next call.
func pop(sources []source) ([]byte, error) {
	var least *source
	for i := range sources {
		s := &sources[i]
		if len(s.batch) == 0 && s.next != nil {
			var err error
			if s.batch, err = s.next(); err != nil {
				return nil, err
			} else if len(s.batch) == 0 {
				s.next = nil
			}
		}
		if len(s.batch) > 0 && (least == nil || compareKeys(s.batch, least.batch) < 0) {
			least = s
		}
	}
	if least == nil {
		return nil, io.ErrUnexpectedEOF
	}
	e := least.batch[:entryBytes]
	least.batch = least.batch[entryBytes:]
	return e, nil
}

// scan returns a source of all entries of the run. Each error passes through fail.
func (r run) scan(file io.ReaderAt, fail func(error) error) source {
	l, number, buffer := level{keys: r.keys}, int64(-1), new(pageBuffer)
	return source{next: func() (entries, error) {
		if number++; number >= l.pages() {
			return nil, nil
		}
		page, err := r.readPage(file, l, number, buffer)
		return page, fail(err)
	}}
}

// write merges sources into the run's file. It calls afterPage for each page, and stops if that fails.
func (r run) write(file *os.File, sources []source, afterPage func() error) error {
	levels := r.levels()
	out, pages := make([]*bufio.Writer, len(levels)), make([]pageBuffer, len(levels))
	for i, l := range levels {
		out[i] = bufio.NewWriterSize(io.NewOffsetWriter(file, l.firstPage*pageBytes), 16*pageBytes)
	}
	written := make([]int64, len(levels))
	for range r.keys {
		e, err := pop(sources)
		// The first entry of a page also goes into the level above.
		for i, first := 0, true; err == nil && first && i < len(levels); i++ {
			page, number, at := pages[i][:], written[i]/pageKeys, written[i]%pageKeys
			copy(page[at*entryBytes:], e)
			if first, written[i] = at == 0, written[i]+1; at == pageKeys-1 || written[i] == levels[i].keys {
				binary.BigEndian.PutUint32(page[pageBytes-crc32.Size:], r.checksum(page, levels[i].firstPage+number))
				if _, err = out[i].Write(page); err == nil {
					err = afterPage()
				}
				clear(page)
			}
		}
		if err != nil {
			return err
		}
	}
	var err error
	for _, w := range out {
		err = errors.Join(err, w.Flush())
	}
	return err
}
