package storage

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/edgereel/edgereel/internal/durable"
	"github.com/edgereel/edgereel/storage/internal/disk"
)

// ErrArchived means that a record is in an archive that this node cannot read. The
// wrapping error gives the archive's path.
var ErrArchived = errors.New("the record is archived")

// archivePerFolder is the number of segments per archive subdirectory.
const archivePerFolder = 1024

// archivePath returns a segment's path in the archive. The name includes the digest
// and is the same for all replicas. A file gets this name only once it is complete and
// durable.
func (j *Journal) archivePath(ref SegmentRef) string {
	folder := fmt.Sprintf("%08d", j.shape.number(ref.First)/archivePerFolder)
	return filepath.Join(j.cfg.Archive, folder, fmt.Sprintf("%020d-%x.seg", ref.First, ref.Digest))
}

// archiveThere returns ErrArchived if the archive is not configured or not mounted.
// This prevents writing to a bare mount point or treating archived segments as lost.
func (j *Journal) archiveThere() error {
	j.mu.Lock()
	archived, last := j.archived, j.archivedTo
	j.mu.Unlock()
	where := j.cfg.Archive
	if where == "" {
		return fmt.Errorf("%w: records 1 to %d of shard %d are in %s; set storage.archive.folder in node.yaml to that directory",
			ErrArchived, archived*uint64(j.cfg.SegmentRecords), j.cfg.Shard, last)
	}
	root := where
	if archived == 0 {
		root = filepath.Dir(where) // the shard's subdirectory may not exist yet
	}
	if _, err := os.Stat(root); err != nil {
		return fmt.Errorf("%w: %s cannot be read, is it mounted?: %s", ErrArchived, root, err) //nolint:errorlint // ErrNotExist would be mistaken for a lost segment
	}
	return nil
}

// FirstHere returns the oldest sealed segment that has not been archived.
func (j *Journal) FirstHere() (SegmentRef, bool) {
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.archived >= uint64(len(j.sealed)) {
		return SegmentRef{}, false
	}
	return j.sealed[j.archived].ref, true
}

// Archive moves the segment returned by FirstHere to the archive. The local file is
// removed only after the archived copy is durable and has been read back. If writing
// to the archive fails, the journal is unchanged and the call can be retried.
func (j *Journal) Archive(ref SegmentRef) error {
	j.installing <- struct{}{}
	defer func() { <-j.installing }()
	if err := j.refused(); err != nil {
		return err
	}
	if err := j.archive(ref); err != nil {
		return fmt.Errorf("archive segment %d to %d of shard %d: %w", ref.First, ref.Last, j.cfg.Shard, err)
	}
	return nil
}

func (j *Journal) archive(ref SegmentRef) error {
	if first, ok := j.FirstHere(); !ok || first != ref {
		return errors.New("not the oldest local segment")
	}
	if err := j.Sync(); err != nil { // everything up to the end of the archive index must be durable
		return err
	}
	f, err := j.files.Open(segmentName(ref.First), false)
	if err != nil {
		return j.markCorrupt(ref.First, err)
	}
	r, err := streamOf(f)
	if err == nil {
		err = j.toArchive(ref, r)
	}
	_ = f.Close() // nothing was written
	if err != nil {
		if IsDamage(err) { // the local file may be corrupt and need repair from a peer first
			return errors.Join(err, j.VerifySegment(ref))
		}
		return err
	}
	j.mu.Lock()
	index := slices.Clone(j.sealed[:j.archived+1])
	j.mu.Unlock()
	if err := j.noteArchived(index); err != nil {
		return j.fail(err)
	}
	j.mu.Lock()
	j.archived++
	j.sealedBytes -= ref.Bytes
	j.mu.Unlock()
	return j.files.Remove(segmentName(ref.First))
}

// toArchive writes a segment to the archive. It overwrites any copy from another node,
// because that node may have failed to sync it.
func (j *Journal) toArchive(ref SegmentRef, r io.Reader) error {
	if err := j.archiveThere(); err != nil {
		return err
	}
	path := j.archivePath(ref)
	if err := durable.MakeDirs(filepath.Dir(path)); err != nil {
		return err
	}
	f, err := os.CreateTemp(filepath.Dir(path), incomingMark+"*")
	if err != nil {
		return err
	}
	defer func() { _ = os.Remove(f.Name()) }() // fails harmlessly after the rename
	_, err = io.Copy(f, io.LimitReader(r, ref.Bytes+1))
	if err == nil {
		err = f.Chmod(0o400)
	}
	if err == nil {
		err = j.fsync(f.Sync)
	}
	if err = errors.Join(err, f.Close()); err != nil {
		return err
	}
	if err := j.checkArchived(f.Name(), ref); err != nil {
		return err
	}
	return durable.Rename(f.Name(), path, func(folder *os.File) error { return j.fsync(folder.Sync) })
}

// checkArchived reads an archived file and verifies it against ref.
func (j *Journal) checkArchived(path string, ref SegmentRef) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	defer func() { _ = f.Close() }() // nothing was written
	info, err := f.Stat()
	if err != nil {
		return err
	}
	s, err := j.readSealed(f, info.Size(), ref.First, true)
	if err == nil && s.ref != ref {
		err = j.damage(ref.First, ref.First, -1, errors.New("segment digest does not match the journal"))
	}
	return err
}

// openSegment opens a segment file on local disk or in the archive.
func (j *Journal) openSegment(first uint64) (File, error) {
	for {
		j.mu.Lock()
		archived := j.archived
		var ref SegmentRef
		if i := j.shape.number(first); i < archived {
			ref = j.sealed[i].ref
		}
		j.mu.Unlock()
		if ref.First != 0 {
			if err := j.archiveThere(); err != nil {
				return nil, err
			}
			return disk.OpenToRead(j.archivePath(ref))
		}
		f, err := j.files.Open(segmentName(first), false)
		if !errors.Is(err, fs.ErrNotExist) || !j.isArchived(first) {
			return f, err
		}
	}
}

func (j *Journal) isArchived(seq uint64) bool {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.shape.number(seq) < j.archived
}

// archivePrefix returns how many leading refs are in the archive. It stops at a read
// error, so the remaining segments are fetched from a peer.
func (j *Journal) archivePrefix(refs []SegmentRef) (n int) {
	if j.cfg.Archive == "" {
		return 0
	}
	var folder string
	names := map[string]bool{}
	for ; n < len(refs); n++ {
		path := j.archivePath(refs[n])
		if filepath.Dir(path) != folder {
			folder = filepath.Dir(path)
			entries, err := os.ReadDir(folder)
			if err != nil && !errors.Is(err, fs.ErrNotExist) {
				j.cfg.Logger.Warn("cannot list the archive", "shard", j.cfg.Shard, "error", err)
				break
			}
			clear(names)
			for _, e := range entries {
				names[e.Name()] = true
			}
		}
		if !names[filepath.Base(path)] {
			break
		}
	}
	return n
}

// archivedName is the index of archived segments, and archivedCopy is a duplicate in
// case one is corrupted. The header holds the shard, the records per segment and the
// archive's path. Each item holds a segment's size, digest and final chain hash, with
// a checksum that also covers the item's position.
const (
	archivedName = "archived"
	archivedCopy = "archived.copy"
	archivedItem = 1 + 8 + 32 + 32 + crcSize
)

func (j *Journal) archivedHead(to string) []byte {
	b := binary.BigEndian.AppendUint32(nil, j.cfg.Shard)
	b = binary.BigEndian.AppendUint32(b, j.cfg.SegmentRecords)
	b = appendBytes(b, []byte(to))
	return appendBytes(nil, seal(archivedName, b))
}

func archivedPlace(i int) string { return fmt.Sprint(archivedName, " ", i) }

func encodeArchived(b []byte, i int, s sealedSegment) []byte {
	item := binary.BigEndian.AppendUint64(nil, uint64(s.ref.Bytes))
	item = append(append(item, s.ref.Digest[:]...), s.after[:]...)
	return append(b, seal(archivedPlace(i), item)...)
}

// noteArchived durably writes the archive index. If only the last segment is new, it
// appends just that item.
func (j *Journal) noteArchived(index []sealedSegment) error {
	if len(index) == 0 {
		for _, name := range []string{archivedName, archivedCopy} {
			if err := j.files.Remove(name); err != nil && !errors.Is(err, fs.ErrNotExist) {
				return err
			}
		}
		return j.syncNames(".")
	}
	j.mu.Lock()
	if j.cfg.Archive != "" && j.archivedTo != j.cfg.Archive {
		j.archivedTo, j.indexed = j.cfg.Archive, 0
	}
	head := j.archivedHead(j.archivedTo)
	j.mu.Unlock()
	for _, name := range []string{archivedName, archivedCopy} {
		var err error
		if n := len(index) - 1; n > 0 && j.indexed == n {
			err = j.appendArchived(name, int64(len(head)+n*archivedItem), encodeArchived(nil, n, index[n]))
		} else {
			b := slices.Clone(head)
			for i, s := range index {
				b = encodeArchived(b, i, s)
			}
			err = j.writeFile(name, b)
		}
		if err != nil {
			return err
		}
	}
	j.indexed = len(index)
	return nil
}

func (j *Journal) appendArchived(name string, at int64, item []byte) error {
	f, err := j.files.Open(name, false)
	if err != nil {
		return err
	}
	if err = j.writeAt(f, item, at); err == nil {
		err = j.fsync(f.Sync)
	}
	return errors.Join(err, f.Close())
}

// readArchived reads the archive index, taking each item from whichever copy has it
// intact. If the copies differ, as after a crash between the two writes, it rewrites
// both.
func (j *Journal) readArchived() ([]sealedSegment, error) {
	var copies [2][]byte
	for i, name := range []string{archivedName, archivedCopy} {
		b, err := j.readFile(name)
		if err != nil && !isDataLoss(err) {
			return nil, err
		}
		copies[i] = b
	}
	if len(copies[0])+len(copies[1]) == 0 {
		return nil, nil
	}
	damage := func(reason string) error {
		return &DamageError{File: archivedName, Group: j.cfg.Shard, Offset: -1, Reason: reason}
	}
	var items [2][]byte
	head := ""
	for i, b := range copies {
		d := decoder{b: b}
		raw := d.bytes()
		payload, err := unseal(archivedName, raw)
		if errors.Is(err, ErrNewerFormat) {
			return nil, err
		}
		if err != nil || d.bad {
			continue
		}
		h := decoder{b: payload}
		shard, records, to := h.uint32(), h.uint32(), string(h.bytes())
		if h.finish() != nil || shard != j.cfg.Shard || records != j.cfg.SegmentRecords {
			return nil, damage(fmt.Sprintf("it belongs to shard %d with %d records per segment", shard, records))
		}
		head, items[i] = to, d.b
	}
	if head == "" {
		return nil, damage("neither copy of the index has a valid header")
	}
	j.mu.Lock()
	j.archivedTo = head
	j.mu.Unlock()
	for i, b := range copies { // skip a corrupt header by using the other copy's header length
		if from := len(copies[1-i]) - len(items[1-i]); items[i] == nil && len(b) > from {
			items[i] = b[from:]
		}
	}
	index, err := j.joinArchived(items, damage)
	if err == nil && string(copies[0]) != string(copies[1]) {
		j.note(0, "the two copies of the archive index differ; rewriting both", "shard", j.cfg.Shard, "segments", len(index))
		err = j.noteArchived(index)
	}
	j.indexed = len(index)
	return index, err
}

func (j *Journal) joinArchived(items [2][]byte, damage func(string) error) (index []sealedSegment, err error) {
	n := max(len(items[0]), len(items[1])) / archivedItem
	records := uint64(j.cfg.SegmentRecords)
	for i := range n {
		var s sealedSegment
		for _, b := range items {
			if len(b) < (i+1)*archivedItem {
				continue
			}
			payload, err := unseal(archivedPlace(i), b[i*archivedItem:(i+1)*archivedItem])
			if err != nil {
				continue
			}
			d := decoder{b: payload}
			first := uint64(i)*records + 1
			s.ref = SegmentRef{First: first, Last: first + records - 1, Bytes: int64(d.uint64()), Digest: d.hash()}
			s.after = d.hash()
			break
		}
		if s.ref.First == 0 {
			// The last item may be torn. In that case its segment is still on local
			// disk.
			if i == n-1 && j.isHere(uint64(i)*records+1) {
				break
			}
			return nil, damage(fmt.Sprintf("neither copy of the index has segment %d", i+1))
		}
		if i > 0 {
			s.before = index[i-1].after
		}
		index = append(index, s)
	}
	return index, nil
}

// dropArchived removes local copies of archived segments left by a crash, and returns
// the remaining local segments and the index. If the last indexed segments exist
// locally but not in the archive, an administrator has moved them back, so they are
// dropped from the index.
func (j *Journal) dropArchived(firsts []uint64, index []sealedSegment) ([]uint64, []sealedSegment, error) {
	n := 0
	for n < len(firsts) && j.shape.number(firsts[n]) < uint64(len(index)) {
		n++
	}
	for n > 0 && firsts[n-1] == index[len(index)-1].ref.First && !j.archiveHas(index[len(index)-1].ref) {
		n, index = n-1, index[:len(index)-1]
		j.indexed = 0 // rewrite the whole index next time
	}
	for _, first := range firsts[:n] {
		if !j.archiveHas(index[j.shape.number(first)].ref) {
			j.note(0, "keeping the local copy of a segment that is missing from the archive", "shard", j.cfg.Shard, "file", segmentName(first))
		} else if err := j.files.Remove(segmentName(first)); err != nil {
			return nil, nil, err
		}
	}
	return firsts[n:], index, nil
}

func (j *Journal) isHere(first uint64) bool {
	f, err := j.files.Open(segmentName(first), false)
	return err == nil && f.Close() == nil
}

func (j *Journal) archiveHas(ref SegmentRef) bool {
	if j.cfg.Archive == "" {
		return false
	}
	_, err := os.Stat(j.archivePath(ref))
	return err == nil
}

// continues reports whether s continues the hash chain of the previous segment, whose
// final chain hash is given as after. A zero hash always matches. It means that the
// hash is unknown, because the previous segment is archived and this node has never
// read it.
func (s sealedSegment) continues(after [32]byte) bool {
	return after == [32]byte{} || s.before == after
}

func (r *run) continues(after [32]byte) bool { return after == [32]byte{} || r.before == after }

// clearStaged removes the temporary files of interrupted installations.
func (j *Journal) clearStaged() error {
	staged, err := j.files.Folder(stagedName, false)
	if err != nil {
		return err
	}
	names, err := staged.List()
	if err != nil {
		return nil //nolint:nilerr // there is nothing staged
	}
	for _, name := range names {
		if strings.HasPrefix(name, incomingMark) {
			if err := staged.Remove(name); err != nil {
				return err
			}
		}
	}
	return nil
}

// resetArchived rewrites the index of archived segments to match the plan of a ResetTo
// call. Segments that were already in the index keep their chain hashes. The last
// archived segment gets its final hash from the data that follows it. The other hashes
// are unknown and stay zero.
func (j *Journal) resetArchived(p resetPlan, tail run) error {
	had, err := j.readArchived()
	if err != nil || len(had) == int(p.archived) {
		return err
	}
	index := make([]sealedSegment, p.archived)
	for i := range index {
		if index[i].ref = p.refs[i]; i < len(had) && had[i].ref == p.refs[i] {
			index[i] = had[i]
		}
	}
	if n := len(index); n == len(p.refs) && n > 0 {
		index[n-1].after = tail.before
	} else if n > 0 {
		next, err := j.loadSealed(p.refs[n].First, false)
		if err != nil {
			next, err = j.readStaged(p.refs[n].First, false)
		}
		if err != nil {
			return err
		}
		index[n-1].after = next.before
	}
	return j.noteArchived(index)
}
