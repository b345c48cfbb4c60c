// Package filelock takes advisory locks on files and directories. Closing a file releases its
// lock. On systems without flock, every call succeeds and locks nothing.
package filelock

import (
	"errors"
	"os"
)

// ErrLocked reports that another open file holds a conflicting lock. Any other error means that
// the file cannot be locked at all.
var ErrLocked = errors.New("the file is locked")

// Lock waits for an exclusive lock.
func Lock(f *os.File) error { return flock(f, exclusive) }

// Try takes an exclusive lock without waiting.
func Try(f *os.File) error { return flock(f, exclusive|noWait) }

// TryShared takes a shared lock without waiting.
func TryShared(f *os.File) error { return flock(f, shared|noWait) }

// Unlock releases a lock. Unlike Close, it does so even if a forked child shares the descriptor.
func Unlock(f *os.File) error { return flock(f, unlock) }
