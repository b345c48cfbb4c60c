// Package keyfiles keeps all but a shard's newest idempotency keys on disk (PROTOCOL 53).
//
// The shard's state names immutable key files by their digests. A [Dir] stores them, an [Index]
// finds a key among all of them with a few reads, and a [Keeper] creates, fetches, scrubs and
// rebuilds them.
// Only the leader reads them, before it proposes an operation, so applying entries never waits for one.
package keyfiles

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"math"
	"os"
	"path/filepath"

	"github.com/edgereel/edgereel/internal/durable"
	"github.com/edgereel/edgereel/wallet"
)

// A key file is named after its digest. An administrator accepts the loss of all its copies by
// creating an empty file with lostSuffix instead.
const (
	keysSuffix = ".keys"
	lostSuffix = ".lost"
)

// Dir is the directory of one shard's key files and index.
type Dir string

// DirOf returns a shard's directory within a data directory.
func DirOf(data string, shard uint32) Dir {
	return Dir(filepath.Join(data, "expired", fmt.Sprint(shard)))
}

func (d Dir) join(name string) string { return filepath.Join(string(d), name) }

// Path returns where a key file is stored.
func (d Dir) Path(f wallet.KeyFile) string { return d.join(f.Digest.String() + keysSuffix) }

// Write stores a key file durably, unless content is not that file.
func (d Dir) Write(f wallet.KeyFile, content []byte) error {
	if err := f.Check(content); err != nil {
		return err
	}
	if err := durable.MakeDirs(string(d)); err != nil {
		return err
	}
	return durable.WriteFile(d.Path(f), content, 0o600)
}

func digestOf(content []byte) wallet.Hash { return sha256.Sum256(content) }

var (
	// errCorrupt means that a file exists, but has the wrong content.
	errCorrupt = errors.New("corrupt")
	// errMissing means that the index needs a key file that the replica lacks.
	errMissing = errors.New("a key file is missing")
)

// Read returns the verified content of a key file.
func (d Dir) Read(f wallet.KeyFile) ([]byte, error) {
	content, err := os.ReadFile(d.Path(f))
	if err != nil {
		return nil, err
	}
	if err := f.Check(content); err != nil {
		return nil, fmt.Errorf("%s is %w", d.Path(f), errCorrupt)
	}
	return content, nil
}

// Export is like Read, but deletes a corrupt file, so that the keeper fetches it again. It returns
// no content for a written-off file. A write-off travels to backups and other voters in that form.
func (d Dir) Export(f wallet.KeyFile) ([]byte, error) {
	content, err := d.Read(f)
	switch {
	case errors.Is(err, errCorrupt):
		return nil, errors.Join(err, os.Remove(d.Path(f)))
	case errors.Is(err, fs.ErrNotExist) && d.WrittenOff(f):
		return nil, nil
	}
	return content, err
}

// Import stores what Export has returned.
func (d Dir) Import(f wallet.KeyFile, content []byte) error {
	if len(content) > 0 {
		return d.Write(f, content)
	}
	if err := durable.MakeDirs(string(d)); err != nil {
		return err
	}
	return durable.WriteFile(d.lostPath(f), nil, 0o600)
}

func (d Dir) lostPath(f wallet.KeyFile) string { return d.join(f.Digest.String() + lostSuffix) }

// entries is like Export, but returns the file's index entries. Those of a written-off file are all zero.
func (d Dir) entries(f numberedFile) (entries, error) {
	content, err := d.Export(f.KeyFile)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil, fmt.Errorf("%w: %w", errMissing, err)
	case err != nil:
		return nil, err
	case len(content) == 0:
		return make(entries, int(f.Keys)*entryBytes), nil
	}
	list := make([]entry, 0, f.Keys)
	for offset, r := range wallet.KeyRecords(content) {
		list = append(list, newEntry(r, f.number, offset))
	}
	return sortEntries(list), nil
}

// record reads the record of an index entry from its file. The key of a written-off file has none,
// so it counts as expired for as long as the index remembers it.
func (d Dir) record(f wallet.KeyFile, e *entry) ([]byte, error) {
	if e.offset() == 0 {
		return nil, nil
	}
	file, err := os.Open(d.Path(f))
	if errors.Is(err, fs.ErrNotExist) && d.WrittenOff(f) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	defer func() { _ = file.Close() }() // only read
	var buffer [1 + math.MaxUint8]byte  // a length byte precedes the record
	if _, err := file.ReadAt(buffer[:], e.offset()-1); err != nil && !errors.Is(err, io.EOF) {
		return nil, err
	}
	record := buffer[1:][:buffer[0]]
	if len(record) == 0 || crc32.Checksum(record, castagnoli) != e.checksum() {
		_, err := d.Export(f) // this deletes the file if it is corrupt
		return nil, errors.Join(fmt.Errorf("a record in %s is %w", d.Path(f), errCorrupt), err)
	}
	return record, nil
}

// lacks reports whether a file is neither stored nor written off.
func (d Dir) lacks(f wallet.KeyFile) bool {
	_, err := os.Stat(d.Path(f))
	return err != nil && !d.WrittenOff(f)
}

// WrittenOff reports whether an administrator has accepted the loss of a key file.
func (d Dir) WrittenOff(f wallet.KeyFile) bool {
	_, err := os.Stat(d.lostPath(f))
	return err == nil
}

// names returns the set of file names in the directory.
func (d Dir) names() (map[string]bool, error) {
	entries, err := os.ReadDir(string(d))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	names := make(map[string]bool, len(entries))
	for _, e := range entries {
		names[e.Name()] = true
	}
	return names, nil
}

// Missing returns the files that are neither stored nor written off. It does not read them.
func (d Dir) Missing(files []wallet.KeyFile) (missing []wallet.KeyFile) {
	if len(files) == 0 {
		return nil
	}
	names, _ := d.names() // an unreadable directory has none
	for _, f := range files {
		if name := f.Digest.String(); !names[name+keysSuffix] && !names[name+lostSuffix] {
			missing = append(missing, f)
		}
	}
	return missing
}
