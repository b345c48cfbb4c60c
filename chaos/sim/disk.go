package sim

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/storage"
)

// stopsWithin is how soon a node must stop whose disk failed.
const stopsWithin = 5 * time.Second

// errDisk is what a failing disk says.
var errDisk = errors.New("the disk fails")

// disk is how the disk of one member takes writes. The mutex guards all fields.
type disk struct {
	mu    sync.Mutex
	takes time.Duration
	// fails is the next write's; kept means that it reaches the disk all the
	// same.
	fails, kept bool
	// harmed says that the node may stop because of this disk.
	harmed bool
	healed chan struct{} // closed by heal, for writes that wait
}

// behave makes every write take so long from now on.
func (d *disk) behave(takes time.Duration) {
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

// failing says that the write that is to fail has not come yet.
func (d *disk) failing() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.fails
}

// heal ends all faults and lets go what waits.
func (d *disk) heal() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.takes, d.fails = 0, false
	if d.healed != nil {
		close(d.healed)
		d.healed = nil
	}
}

// forgive is for a node that starts: its predecessor's disk is no excuse.
func (d *disk) forgive() {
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

// badSync fails the node's next write and sees to it that the node stops.
func (c *Cluster) badSync(ctx context.Context, f Fault, target int) error {
	m := c.members[target]
	m.disk.failNext(f.Persisted)
	for began := time.Now(); m.disk.failing() && time.Since(began) < f.Hold; {
		wait.For(ctx, look)
	}
	if !m.disk.failing() {
		for failed := time.Now(); m.Node.Err() == nil; wait.For(ctx, look) {
			if time.Since(failed) > stopsWithin {
				return errors.New("it goes on after a failed write")
			}
		}
	}
	m.disk.heal()
	c.Kill(f.KeepUnsynced, target)
	wait.For(ctx, f.Hold/2)
	return c.Start(ctx, target)
}
