package disk

import (
	"errors"
	"syscall"
	"time"
)

// A disk is often full only briefly, until a snapshot is canceled or someone frees
// space. Essential writes are therefore retried every fullPause for up to FullWait.
const (
	FullWait  = 30 * time.Second
	fullPause = 100 * time.Millisecond
)

// IsFull reports whether err means that the disk is full or the quota is exhausted.
func IsFull(err error) bool {
	return errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT)
}

// WhenFull calls write and retries it while the disk is full, until FullWait elapses
// or stop is closed. write must redo all of its work each time, because retrying only
// a failed fsync is unsafe.
func WhenFull(stop <-chan struct{}, write func() error) error {
	err := write()
	for waited := time.Duration(0); IsFull(err) && waited < FullWait; waited += fullPause {
		pause := time.NewTimer(fullPause)
		select {
		case <-pause.C:
		case <-stop:
			pause.Stop()
			return ErrClosed
		}
		err = write()
	}
	return err
}
