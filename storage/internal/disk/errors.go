package disk

import (
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"syscall"
)

// Errors from opening a data directory. They are wrapped in a message that says what
// to do.
var (
	// ErrForeignCluster means that the directory belongs to another cluster.
	ErrForeignCluster = errors.New("data directory belongs to another cluster")
	// ErrForeignNode means that the directory belongs to another node.
	ErrForeignNode = errors.New("data directory belongs to another node")
	// ErrNewerFormat means that a file was written by a newer version.
	ErrNewerFormat = errors.New("data was written by a newer version")
	// ErrLocked means that another process has the file open.
	ErrLocked = errors.New("data file is in use by another process")
	// ErrMissing means that a used directory has lost its node file or its log.
	ErrMissing = errors.New("node file is missing from a used data directory")
)

// Errors from reads and writes.
var (
	// ErrClosed is returned after Close or Abandon. A write interrupted by Abandon may
	// still have reached the disk.
	ErrClosed = errors.New("storage is closed")
	// ErrFailed is returned for every write after a failed commit or fsync. The write
	// that failed may still have reached the disk.
	ErrFailed = errors.New("storage has failed and accepts no more writes")
	// ErrMiddle means that a DeleteRange would leave a gap in the log.
	ErrMiddle = errors.New("range is in the middle of the log")
)

// DamageError reports the location of corrupt data. The node must not keep using the
// file. Restore it, or let the node rejoin as a new member.
type DamageError struct {
	File   string
	Group  uint32 // group or shard; 0 if not applicable
	Index  uint64 // log index or journal sequence; 0 when unknown
	Offset int64  // byte offset in File; -1 when unknown
	Reason string
}

// Error implements error.
func (e *DamageError) Error() string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s is damaged", e.File)
	if e.Group != 0 {
		fmt.Fprintf(&b, ", group %d", e.Group)
	}
	if e.Index != 0 {
		fmt.Fprintf(&b, ", index %d", e.Index)
	}
	if e.Offset >= 0 {
		fmt.Fprintf(&b, ", offset %d", e.Offset)
	}
	return b.String() + ": " + e.Reason
}

// IsDamage reports whether err means that stored data is corrupt or unreadable.
func IsDamage(err error) bool {
	var damage *DamageError
	return errors.As(err, &damage) || errors.Is(err, syscall.EIO)
}

// IsDataLoss reports whether err means that stored data is corrupt, unreadable,
// missing or truncated.
func IsDataLoss(err error) bool {
	var damage *DamageError
	return errors.As(err, &damage) || errors.Is(err, syscall.EIO) || errors.Is(err, os.ErrNotExist) || errors.Is(err, io.EOF)
}

// DamagedName is the subdirectory to which corrupt files are moved.
const DamagedName = "damaged"
