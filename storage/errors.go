package storage

import (
	"errors"

	"github.com/edgereel/edgereel/storage/internal/disk"
)

// Errors from opening a data directory. They are wrapped in a message that says what
// to do.
var (
	// ErrForeignCluster means that the directory belongs to another cluster.
	ErrForeignCluster = disk.ErrForeignCluster
	// ErrForeignNode means that the directory belongs to another node.
	ErrForeignNode = disk.ErrForeignNode
	// ErrNewerFormat means that a file was written by a newer version.
	ErrNewerFormat = disk.ErrNewerFormat
	// ErrLocked means that another process has the file open.
	ErrLocked = disk.ErrLocked
	// ErrMissing means that a used directory has lost its node file or its log.
	ErrMissing = disk.ErrMissing
)

// Errors from reads and writes.
var (
	// ErrClosed is returned after Close or Abandon. A write interrupted by Abandon may
	// still have reached the disk.
	ErrClosed = disk.ErrClosed
	// ErrFailed is returned for every write after a failed commit or fsync. The write
	// that failed may still have reached the disk.
	ErrFailed = disk.ErrFailed
	// ErrMiddle means that a DeleteRange would leave a gap in the log.
	ErrMiddle = disk.ErrMiddle
	// ErrTermBack is the fatal error for an attempt to lower a stored Raft term.
	ErrTermBack = errors.New("the Raft term must not decrease; the process must exit and will resume from the stored term")
)

type (
	// DamageError reports the location of corrupt data. The node must not keep using
	// the file. Restore it, or let the node rejoin as a new member.
	DamageError = disk.DamageError
	// Report describes the verification and recovery done on open.
	Report = disk.Report
	// Observer is notified of every commit.
	Observer = disk.Observer
	// CommitFunc wraps a commit so that tests can delay or fail it.
	CommitFunc = disk.CommitFunc
	// FS is a directory that holds a log or snapshots. Package memfs has an
	// implementation that simulates power loss.
	FS = disk.FS
	// Tree is an FS that has subdirectories.
	Tree = disk.Tree
	// File is an open file of an FS.
	File = disk.File
	// Dir implements FS with an operating system directory.
	Dir = disk.Dir
)

// IsDamage reports whether err means that stored data is corrupt or unreadable.
func IsDamage(err error) bool { return disk.IsDamage(err) }

// FreeBytes returns the space available to this process and the total size of the file
// system that contains dir. It returns errors.ErrUnsupported on platforms other than
// Linux.
func FreeBytes(dir string) (free, size uint64, err error) { return disk.Free(dir) }
