package consensus

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edgereel/edgereel/consensus/internal/busy"
	"github.com/edgereel/edgereel/consensus/internal/strictraft"
	"github.com/edgereel/edgereel/storage/journal"
	"github.com/edgereel/edgereel/wallet"
)

// applied is the state machine's result for one entry.
type applied struct {
	results    []wallet.Result
	term       uint64
	start, end time.Time
	err        error
}

// fuse records the first fatal error of a replica. The channel blown is closed once
// err is set.
type fuse struct {
	once  sync.Once
	blown chan struct{}
	err   error
}

// blow records err if it is the first fatal error, and reports whether it was.
func (f *fuse) blow(err error) (first bool) {
	f.once.Do(func() {
		f.err, first = err, true
		close(f.blown)
	})
	return first
}

func (f *fuse) isBlown() bool {
	select {
	case <-f.blown:
		return true
	default:
		return false
	}
}

// machine adapts wallet.Shard to raft.FSM. Raft calls ApplyBatch, Snapshot and Restore
// from one goroutine, which therefore owns the shard. mu lets readers copy from the
// shard between entries, and also guards booting and boot.
type machine struct {
	cfg  *Config
	stop context.Context
	fuse fuse

	// raft is used to look up the current voters. It is nil during startup.
	raft  atomic.Pointer[raft.Raft]
	guard *strictraft.Guard // notified of committed configurations; may be nil
	// log is set only if log writes return before they are durable.
	log *strictraft.Log

	// memory and records hold the output of the batch being applied. Raft's goroutine
	// owns them.
	memory  wallet.Memory
	records []journal.Record

	mu    sync.RWMutex
	shard *wallet.Shard
	// position is that of the last command applied to shard, or zero after a restore.
	position strictraft.Position
	// hashes holds recent chain hashes for comparison with other replicas.
	hashes hashHistory

	// booting is true until Open has started Raft. boot is the snapshot restored
	// during startup.
	booting bool
	boot    *image
	// complete is closed once the journal has been brought up to the startup snapshot.
	complete chan struct{}
	// gaveUp is set if the node began to shut down before that. No entry is applied
	// afterwards. Raft's goroutine owns it.
	gaveUp error

	// taken and takenEntries count the bytes and entries applied since the last
	// snapshot, and imageBytes is that snapshot's size. full signals that another
	// snapshot is due.
	taken, takenEntries, imageBytes atomic.Uint64
	full                            chan struct{}
	// appliedIndex is the index of the last entry applied since startup.
	appliedIndex atomic.Uint64

	// applying measures how long Raft's goroutine has spent on its current work, and
	// preparing does the same for the proposer; see Group.Stalled. Both include the
	// wait for mu. The proposer needs its own timer because nothing commits while it
	// is stuck, so Raft's goroutine would merely look idle.
	applying, preparing busy.Timer
}

var (
	_ raft.BatchingFSM        = (*machine)(nil)
	_ raft.ConfigurationStore = (*machine)(nil)
)

func newMachine(cfg *Config, stop context.Context) *machine {
	return &machine{
		cfg: cfg, stop: stop, shard: wallet.New(), memory: wallet.Memory{Node: cfg.Node}, fuse: fuse{blown: make(chan struct{})},
		booting: true, complete: make(chan struct{}), full: make(chan struct{}, 1),
	}
}

// view lets fn read the shard; fn must not keep it, wait or do I/O.
func (m *machine) view(fn func(*wallet.Shard)) {
	m.mu.RLock()
	defer m.mu.RUnlock()
	fn(m.shard)
}

// Apply implements raft.FSM.
func (m *machine) Apply(l *raft.Log) any { return m.ApplyBatch([]*raft.Log{l})[0] }

// ApplyBatch applies committed entries in order and journals their records before it
// returns the results.
func (m *machine) ApplyBatch(logs []*raft.Log) []any {
	answers := make([]any, len(logs))
	err := m.awaitBoot()
	defer m.applying.Stop()
	release := m.limitReplay(logs)
	for i, l := range logs {
		a := &applied{err: err}
		if err == nil {
			a = m.applyOne(l)
			err = a.err
		}
		answers[i] = a
		m.appliedIndex.Store(l.Index)
	}
	release() // the journal may wait for the disk
	if len(m.records) == 0 {
		return answers
	}
	// The journal does not retain the records, so their memory can be reused.
	defer func() {
		clear(m.records)
		m.records = m.records[:0]
		m.memory.Reset()
	}()
	// If an entry failed, still journal the entries before it.
	if jerr := m.cfg.Journal.Append(m.records); jerr != nil {
		jerr = m.die(fmt.Errorf("journal shard %d: %w", m.cfg.Shard, jerr))
		for i := range answers {
			answers[i] = &applied{err: jerr}
		}
	}
	return answers
}

// awaitBoot waits until the journal has been brought up to the startup snapshot, and
// returns nil if entries may be applied.
//
// An error makes the caller skip entries, and applying any later entry would then
// corrupt the state. Raft keeps delivering entries during shutdown. So a shutdown
// causes an error only if the journal is not ready yet, and all later calls then
// return the same error.
func (m *machine) awaitBoot() error {
	if m.gaveUp != nil {
		return m.gaveUp
	}
	select {
	case <-m.complete:
	case <-m.fuse.blown:
	case <-m.stop.Done():
		if mutantGapAtStop {
			return fmt.Errorf("shard %d stops: %w", m.cfg.Shard, m.stop.Err())
		}
		select {
		case <-m.complete:
		default:
			m.gaveUp = fmt.Errorf("shard %d stops: %w", m.cfg.Shard, m.stop.Err())
			return m.gaveUp
		}
	}
	if m.fuse.isBlown() {
		return m.fuse.err
	}
	return nil
}

func (m *machine) applyOne(l *raft.Log) *applied {
	a := &applied{term: l.Term, start: m.cfg.Now()}
	m.applying.Start(a.start)
	if l.Type == raft.LogConfiguration {
		m.StoreConfiguration(l.Index, raft.DecodeConfiguration(l.Data))
	}
	if l.Type != raft.LogCommand {
		return a
	}
	m.mu.Lock()
	out, err := m.shard.ApplyIn(&m.memory, l.Data)
	m.position = strictraft.Position{Index: l.Index, Term: l.Term}
	if compares && err == nil { // a partly applied entry leaves a hash that no other replica has
		m.hashes.note(m.shard)
	}
	m.mu.Unlock()
	if err != nil {
		a.err = m.die(fmt.Errorf("apply entry %d of shard %d: %w", l.Index, m.cfg.Shard, err))
		return a
	}
	m.count(len(l.Data))
	a.results = out.Results
	m.records = slices.Grow(m.records, len(out.Records))
	for _, r := range out.Records {
		m.records = append(m.records, journalRecord(r))
	}
	a.end = m.cfg.Now()
	return a
}

// die stops this replica, because it could diverge if it continued. It returns the
// first fatal error.
func (m *machine) die(err error) error {
	if m.fuse.blow(err) {
		m.cfg.Logger.Error("replica stops", "shard", m.cfg.Shard, "error", err)
		m.cfg.OnFatal(err)
	}
	return m.fuse.err
}

func journalRecord(r wallet.Record) journal.Record {
	return journal.Record{
		Epoch: r.Epoch, Seq: r.Seq, Prev: r.Prev, Leaf: r.Leaf, Salt: r.Salt, Input: r.Input, Result: r.Result,
	}
}

// WalletRecord converts a journal record to a wallet.Record.
func WalletRecord(r journal.Record) wallet.Record {
	return wallet.Record{
		Epoch: r.Epoch, Seq: r.Seq, Prev: r.Prev, Leaf: r.Leaf, Salt: r.Salt, Input: r.Input, Result: r.Result,
	}
}

// StoreConfiguration passes a committed Raft configuration to the strictraft.Guard,
// which tracks each member's progress to detect lost disks.
func (m *machine) StoreConfiguration(index uint64, conf raft.Configuration) {
	if m.guard != nil {
		m.guard.Configured(index, conf.Servers)
	}
}

// Snapshot captures an immutable view of the state, which Raft then writes out in the
// background.
func (m *machine) Snapshot() (raft.FSMSnapshot, error) {
	if err := m.awaitBoot(); err != nil {
		return nil, err
	}
	m.applying.Start(m.cfg.Now())
	defer m.applying.Stop()
	snap := &snapshot{journal: m.cfg.Journal, frozen: m.freeze(), size: &m.imageBytes, stop: m.stop}
	if _, ok := m.cfg.Peers.(IndexPeers); !ok {
		snap.listSegments = true
	}
	if m.log != nil {
		snap.log, snap.ticket = m.log, m.log.Ticket()
	}
	m.taken.Store(0)
	m.takenEntries.Store(0)
	return snap, nil
}

// freeze returns an immutable view of the state. It takes the write lock because
// freezing modifies the shard.
func (m *machine) freeze() *wallet.Frozen {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.shard.Freeze()
}

// sums adds up all accounts. From ledger version 3 on, an immutable view of the state
// is cheap to create, so sums reads such a view while entries continue to be applied.
// For older versions it holds the read lock.
func (m *machine) sums() (head wallet.Head, sums []wallet.Sum, err error) {
	old := false
	m.view(func(s *wallet.Shard) {
		if head = s.Head(); head.Version < imageLedger {
			old = true
			sums, err = s.Sums()
		}
	})
	if old {
		return head, sums, err
	}
	f := m.freeze()
	defer f.Release()
	sums, err = f.Sums()
	return f.Head(), sums, err
}

// count adds an entry to the totals since the last snapshot. It requests a new
// snapshot through m.full once they reach SnapshotBytes or replayEntries.
//
// The request is put off until the entries also amount to a quarter of the last
// snapshot's size. Below that, writing a large state costs more than replaying the
// log.
func (m *machine) count(entryBytes int) {
	entries, taken := m.takenEntries.Add(1), m.taken.Add(uint64(entryBytes))
	long := taken >= m.cfg.Timers.SnapshotBytes || entries >= replayEntries
	if !long || taken < m.imageBytes.Load()/4 {
		return
	}
	select {
	case m.full <- struct{}{}:
	default:
	}
}
