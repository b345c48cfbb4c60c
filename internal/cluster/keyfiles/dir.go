// Package keyfiles keeps a shard's expired idempotency keys on disk (PROTOCOL 53).
//
// The shard's state names immutable key files by their digests. A [Dir] stores them, an [Index]
// finds a key among all of them with a few reads, and a [Keeper] creates, fetches and scrubs them.
// Only the leader reads them, before it proposes an operation, so applying entries never waits for one.
package keyfiles

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/edgereel/edgereel/internal/util/durable"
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
	if _, err := f.Decode(content); err != nil {
		return err
	}
	if err := durable.MakeDirs(string(d)); err != nil {
		return err
	}
	return durable.WriteFile(d.Path(f), content, 0o600)
}

// errCorrupt means that a file exists, but has the wrong content.
var errCorrupt = errors.New("corrupt")

// Read returns the verified content of a key file.
func (d Dir) Read(f wallet.KeyFile) ([]byte, error) {
	content, err := os.ReadFile(d.Path(f))
	if err != nil {
		return nil, err
	}
	if _, err := f.Decode(content); err != nil {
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

// keys is like Export, but returns the keys in ascending order. Those of a written-off file are all zero.
func (d Dir) keys(f wallet.KeyFile) ([]wallet.ID, error) {
	content, err := d.Export(f)
	switch {
	case err != nil:
		return nil, err
	case len(content) == 0:
		return make([]wallet.ID, f.Keys), nil
	}
	return f.Decode(content)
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
