//go:build faults

package inject

import (
	"errors"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/edgereel/edgereel/storage"
)

// errSync is the error of an injected fsync failure.
var errSync = errors.New("injected: fsync failed")

// disk holds the injected disk faults. The mutex guards the fields after it and is
// never held during a write.
type disk struct {
	// left caps the free space reported to the node, in bytes. Zero means no cap.
	left atomic.Uint64

	mu    sync.Mutex
	takes time.Duration // latency added to each commit
	fails error         // if not nil, the error of each commit
	syncs bool          // failing commits still reach the disk
	hangs chan struct{} // non-nil while commits hang; closed to resume them
}

// commit runs a storage commit with the injected hang, delay or error. It is installed
// as the node's storage.CommitFunc.
func (d *disk) commit(abandoned <-chan struct{}, commit func() error) error {
	d.mu.Lock()
	takes, fails, syncs, hangs := d.takes, d.fails, d.syncs, d.hangs
	d.mu.Unlock()
	if hangs != nil {
		select {
		case <-hangs:
		case <-abandoned:
		}
	}
	if takes > 0 {
		timer := time.NewTimer(takes)
		defer timer.Stop()
		select {
		case <-timer.C:
		case <-abandoned:
		}
	}
	switch {
	case fails == nil:
		return commit()
	case syncs:
		return errors.Join(commit(), fails)
	}
	return fails
}

// free returns the disk's free space and total size. If a low-space fault is active,
// the free space is capped at d.left. The method is installed as
// node.Options.FreeBytes.
func (d *disk) free(dir string) (free, size uint64, err error) {
	free, size, err = storage.FreeBytes(dir)
	if left := d.left.Load(); left != 0 {
		free = min(free, left)
	}
	return free, size, err
}

func (d *disk) slow(by time.Duration) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.takes = by
}

// hang stops all commits until it is called with false.
func (d *disk) hang(yes bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	switch {
	case yes && d.hangs == nil:
		d.hangs = make(chan struct{})
	case !yes && d.hangs != nil:
		close(d.hangs)
		d.hangs = nil
	}
}

// fail makes commits fail with err; nil clears the fault. With errSync the data is
// still written, because a node must not assume that a failed fsync wrote nothing.
func (d *disk) fail(err error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.fails, d.syncs = err, errors.Is(err, errSync)
}

// errFull is the error of a full disk.
var errFull error = syscall.ENOSPC

var _ storage.CommitFunc = (*disk)(nil).commit
