package shardsim

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edgereel/edgereel/chaos/internal/killedlog"
	"github.com/edgereel/edgereel/storage"
	"github.com/edgereel/edgereel/storage/memfs"
)

// normalWriteLatency is the latency of a healthy disk.
const normalWriteLatency = time.Millisecond

// errDisk is the error of an injected disk failure.
var errDisk = memfs.ErrDisk

// disk injects latency and failures into one node's writes. mu guards the fields after
// it.
type disk struct {
	mu    sync.Mutex
	takes time.Duration // extra latency per write
	draws *rand.Rand    // if set, the extra latency is random in [0, takes)
	bad   bool          // the disk has been slow or hung since the node last started
	fails bool          // the next write fails, once
	holds bool          // the failed write reaches the disk anyway
	hangs gate          // blocks all writes while it is shut

	// loses is the path of the file that loses synced writes if Break.LosesTail is
	// set. The file is backed up once per copyEvery commits, and the backup replaces
	// it when the node dies.
	loses   string
	commits int
}

// setLatency sets the extra latency of all later writes.
func (d *disk) setLatency(takes time.Duration) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.takes, d.draws, d.bad = takes, nil, true
}

// setRandomLatency gives each write a random extra latency in the range [0, most).
func (d *disk) setRandomLatency(most time.Duration, draws *rand.Rand) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.takes, d.draws, d.bad = most, draws, true
}

// failNext fails the next write. If persisted is set, the write reaches the disk
// anyway.
func (d *disk) failNext(persisted bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.fails, d.holds = true, persisted
}

func (d *disk) next() (takes time.Duration, fails, holds bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	takes, fails, holds = d.takes+normalWriteLatency, d.fails, d.holds
	if d.draws != nil && d.takes > 0 {
		takes = normalWriteLatency + time.Duration(d.draws.Int64N(int64(d.takes)))
	}
	d.fails = false
	return takes, fails, holds
}

// commit returns the storage.CommitFunc that a node uses from one start until it
// exits.
func (d *disk) commit(g *gate) storage.CommitFunc {
	return func(abandoned <-chan struct{}, commit func() error) error {
		if !g.pass(abandoned) || !d.hangs.pass(abandoned) {
			return commit()
		}
		takes, fails, holds := d.next()
		pause(takes, abandoned)
		if !fails {
			d.keep()
			return commit()
		}
		if holds {
			return errors.Join(commit(), errDisk)
		}
		return errDisk
	}
}

// fence wraps a Raft log and hides write errors once the node has been killed, because
// the Raft library would panic on them. This is safe because a killed node can no
// longer reach the network or its files.
//
// fence also checks that the stored term never decreases. mu guards term, the highest
// term stored so far.
type fence struct {
	storage.GroupLog
	dead <-chan struct{}
	tell func(wrong string)

	mu   sync.Mutex
	term uint64
}

func (f *fence) isDead() bool {
	select {
	case <-f.dead:
		return true
	default:
		return false
	}
}

func (f *fence) GetLog(index uint64, entry *raft.Log) error {
	return killedlog.GetLog(f.GroupLog, f.dead, index, entry)
}

func (f *fence) Set(key, val []byte) error {
	return f.outlive(f.GroupLog.Set(key, val))
}

func (f *fence) SetUint64(key []byte, val uint64) error {
	err := f.GroupLog.SetUint64(key, val)
	if err != nil {
		return f.outlive(err)
	}
	if string(key) == "CurrentTerm" {
		f.rise(key, val)
	}
	return nil
}

// outlive hides a write error from the Raft library, which would panic and crash all
// simulated nodes. If err is not nil, outlive waits for the node to be killed and then
// returns nil. If the node is still alive after the stopsWithin timeout, it returns
// err.
func (f *fence) outlive(err error) error {
	if err == nil || !pause(stopsWithin, f.dead) {
		return nil
	}
	return err
}

// rise reports a violation if the stored term is below the highest term stored
// earlier.
func (f *fence) rise(key []byte, term uint64) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.term = max(f.term, term)
	if now, err := f.GetUint64(key); err == nil && now < f.term && !f.isDead() {
		f.tell(fmt.Sprintf("the stored term went back from %d to %d", f.term, now))
	}
}

// heal ends all faults of the disk.
func (d *disk) heal() {
	d.mu.Lock()
	d.takes, d.draws, d.fails, d.holds = 0, nil, false, false
	d.mu.Unlock()
	d.hangs.open()
}

// failed reports whether the failure requested by failNext has occurred.
func (d *disk) failed() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return !d.fails
}

// copyEvery is the maximum number of commits that Break.LosesTail discards.
const copyEvery = 40

// keep periodically backs up the file d.loses, so that lose can later discard the
// newer writes. It runs between commits, when the file is not being written.
func (d *disk) keep() {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.loses == "" {
		return
	}
	if d.commits++; d.commits%copyEvery == 0 {
		_ = copyFile(d.loses, d.loses+".kept") // if this fails, the test of the planted bug fails
	}
}

// lose reverts the file d.loses to its last copy.
func (d *disk) lose() {
	if d.loses != "" {
		_ = copyFile(d.loses+".kept", d.loses)
	}
}

func copyFile(from, to string) error {
	b, err := os.ReadFile(from)
	if err != nil {
		return err
	}
	return os.WriteFile(to, b, 0o600) //nolint:gosec // within the simulation's own directory
}

// hang stops all writes.
func (d *disk) hang() {
	d.mu.Lock()
	d.bad = true
	d.mu.Unlock()
	d.hangs.shut()
}

// isBad reports whether the disk has been slow or hung since the node started. If so,
// the node's disk watchdog is allowed to stop the node.
func (d *disk) isBad() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.bad
}

// works reports whether the disk has no active fault.
func (d *disk) works() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.takes == 0 && !d.fails && !d.hangs.isShut()
}

// replaced is called when the node starts. It clears d.bad unless the disk is still
// slow or hung. Otherwise, if the node later stopped for no reason, the simulation
// would blame a disk fault that had already ended.
func (d *disk) replaced() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.bad = d.takes > 0 || d.hangs.isShut()
}
