package sim

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/storage"
)

// stopsWithin is how soon a node must stop after a disk failure.
const stopsWithin = 5 * time.Second

// errDisk is the error of an injected write failure.
var errDisk = errors.New("simulated disk failure")

// disk injects latency and failures into one member's writes. mu guards all fields.
type disk struct {
	mu    sync.Mutex
	takes time.Duration
	// If d.fails is set, the next write returns an error. If d.kept is also set, the
	// data reaches the disk despite the error.
	fails, kept bool
	// harmed is true if a disk fault was injected that may make the node stop itself.
	// Such a stop is not a violation.
	harmed bool
	healed chan struct{} // closed by heal to release blocked writes
}

// setLatency sets the duration of all later writes.
func (d *disk) setLatency(takes time.Duration) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.takes, d.harmed = takes, true
	if d.healed == nil {
		d.healed = make(chan struct{})
	}
}

// failNext fails the next write.
func (d *disk) failNext(kept bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.fails, d.kept, d.harmed = true, kept, true
}

// failing reports whether the failure requested by failNext is still pending.
func (d *disk) failing() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.fails
}

// heal removes all faults and releases blocked writes.
func (d *disk) heal() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.takes, d.fails = 0, false
	if d.healed != nil {
		close(d.healed)
		d.healed = nil
	}
}

// clearHarmed is called when the node starts. Without it, if the node later stopped
// for no reason, the simulation would blame a disk fault that had already ended.
func (d *disk) clearHarmed() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.harmed = false
}

func (d *disk) isHarmed() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.harmed
}

// commit is the node's storage.CommitFunc.
func (d *disk) commit(abandoned <-chan struct{}, commit func() error) error {
	d.mu.Lock()
	takes, fails, kept, healed := d.takes, d.fails, d.kept, d.healed
	d.fails = false
	d.mu.Unlock()
	if takes > 0 {
		timer := time.NewTimer(takes)
		defer timer.Stop()
		select {
		case <-timer.C:
		case <-healed:
		case <-abandoned:
		}
	}
	switch {
	case !fails:
		return commit()
	case kept:
		return errors.Join(commit(), errDisk)
	}
	return errDisk
}

var _ storage.CommitFunc = (*disk)(nil).commit

// badSync fails the node's next write, checks that the node stops, and restarts it.
func (c *Cluster) badSync(ctx context.Context, f Fault, target int) error {
	m := c.members[target]
	m.disk.failNext(f.Persisted)
	for began := time.Now(); m.disk.failing() && time.Since(began) < f.Hold; {
		wait.For(ctx, look)
	}
	if !m.disk.failing() {
		for failed := time.Now(); m.Node.Err() == nil; wait.For(ctx, look) {
			if time.Since(failed) > stopsWithin {
				return errors.New("the node kept running after a failed write")
			}
		}
	}
	m.disk.heal()
	c.Kill(f.KeepUnsynced, target)
	wait.For(ctx, f.Hold/2)
	return c.Start(ctx, target)
}
