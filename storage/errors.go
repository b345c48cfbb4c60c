package storage

import (
	"errors"
	"fmt"
	"os"

	"github.com/edgereel/edgereel/internal/durable"
	"github.com/edgereel/edgereel/storage/internal/disk"
)

// Refusals of a data folder; the wrapping text says what to do.
var (
	// ErrForeignCluster refuses the folder of another cluster.
	ErrForeignCluster = disk.ErrForeignCluster
	// ErrForeignNode refuses the folder of another node.
	ErrForeignNode = disk.ErrForeignNode
	// ErrNewerFormat refuses files written by a newer version.
	ErrNewerFormat = disk.ErrNewerFormat
	// ErrLocked refuses a file that another process has open.
	ErrLocked = disk.ErrLocked
	// ErrMissing refuses a folder that has lost its node file or its log.
	ErrMissing = disk.ErrMissing
)

// Refusals of a call.
var (
	// ErrClosed refuses calls after Close or Abandon. A write refused by
	// Abandon may still have reached the disk.
	ErrClosed = disk.ErrClosed
	// ErrFailed refuses every write after a failed commit or fsync. The write
	// that met the failure may still have reached the disk.
	ErrFailed = disk.ErrFailed
	// ErrNotFound says that the journal holds no record of that sequence.
	ErrNotFound = disk.ErrNotFound
	// ErrMiddle refuses a DeleteRange that would leave a hole in the log.
	ErrMiddle = disk.ErrMiddle
	// ErrTermBack fails the store where a replica would go back to a term it had left.
	ErrTermBack = errors.New("a term never goes back: this process must end, and its next start goes on from the stored one")
)

type (
	// DamageError names a place whose bytes are not what was written. The node
	// must not go on with this file: restore it or let the node rejoin as a new
	// member.
	DamageError = disk.DamageError
	// Observer is told of every commit.
	Observer = disk.Observer
	// CommitFunc runs one commit, or fails or delays it.
	CommitFunc = disk.CommitFunc
	// FS is a folder that a log or snapshots lie in; package memfs has one that
	// loses what was not synced.
	FS = disk.FS
	// File is an open file of an FS.
	File = disk.File
	// Dir is an FS of a real folder.
	Dir = disk.Dir
)

// WriteFileAtomic replaces path by data so that after a crash the file holds
// either the old bytes or the new ones, and returns when the new ones are
// durable.
func WriteFileAtomic(path string, data []byte, mode os.FileMode) error {
	return durable.WriteFile(path, data, mode)
}

// FreeBytes gives the bytes that are free for this process on the disk of a folder, and
// the size of that disk. Where the system does not tell it is errors.ErrUnsupported.
func FreeBytes(dir string) (free, size uint64, err error) { return disk.Free(dir) }

// SyncDir makes the names in dir durable.
func SyncDir(dir string) error { return durable.SyncDir(dir) }

// DivergenceError says that a record already in the journal and a record that
// should be the same differ: replicas have diverged, and this one must halt.
type DivergenceError struct {
	Shard  uint32
	Seq    uint64
	Reason string
}

// Error implements error.
func (e *DivergenceError) Error() string {
	return fmt.Sprintf("journal of shard %d diverges at sequence %d: %s", e.Shard, e.Seq, e.Reason)
}
