//go:build faults

package inject

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/edgereel/edgereel/api/token"
	"github.com/edgereel/edgereel/chaos/faults"
	"github.com/edgereel/edgereel/chaos/faults/wintrap"
	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/games/trials"
	"github.com/edgereel/edgereel/internal/timetext"
	"github.com/edgereel/edgereel/node"
	"github.com/edgereel/edgereel/storage"
	"github.com/edgereel/edgereel/storage/journal"
)

// Config configures a Set.
type Config struct {
	// Tokens verifies callers' tokens. It must use the real clock.
	Tokens token.Verifier
	Logger *slog.Logger
	// Die terminates the process immediately. If it is nil, the process kills itself.
	Die func()
}

// Set manages the injected faults of one node. The mutex guards the fields after it.
type Set struct {
	cfg   Config
	clock clock
	disk  disk
	log   *tornFS
	wins  wintrap.Trap

	mu       sync.Mutex
	active   map[string]*lease
	node     *node.Node
	journals map[uint32]*journal.Journal
}

// lease is an active fault, which is healed when its timer fires.
type lease struct {
	with  map[string]string
	ends  time.Time
	timer *time.Timer
	heal  func()
}

// New makes a Set without faults.
func New(cfg Config) *Set {
	if cfg.Die == nil {
		cfg.Die = func() {
			if p, err := os.FindProcess(os.Getpid()); err == nil {
				_ = p.Kill()
			}
			select {} // wait for the signal to arrive
		}
	}
	return &Set{cfg: cfg, active: map[string]*lease{}}
}

// Arm installs the Set's clock and disk hooks in o, and adds the deliberately faulty
// test games.
func (s *Set) Arm(o *node.Options) {
	o.Now = s.clock.now
	o.Games = trials.Program()
	o.Storage = func(cfg *storage.Config) {
		cfg.Commit = s.disk.commit
		dir := filepath.Join(cfg.Dir, storage.LogDir)
		// The store does not create the directory if LogFS is set.
		if err := os.MkdirAll(dir, 0o700); err != nil {
			s.cfg.Logger.Error("cannot create the log directory", "error", err)
		}
		s.log = &tornFS{FS: storage.Dir(dir), die: s.cfg.Die}
		cfg.LogFS = s.log
	}
	o.OnJackpotStep = func(_ context.Context, step string, shard uint32) { s.wins.Reach(step, shard, nil) }
	o.FreeBytes = s.disk.free
	o.OnStore = func(_ *storage.Store, journals map[uint32]*journal.Journal) {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.journals = journals
	}
}

// Attach sets the node on which snapshots and leadership transfers are triggered.
func (s *Set) Attach(n *node.Node) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.node = n
}

var errNoFault = errors.New("there is no such fault")

// make injects a fault and returns the function that heals it. For a one-off fault,
// heal is nil.
func (s *Set) make(name string, with map[string]string) (heal func(), err error) {
	span := func() time.Duration {
		d, e := timetext.Duration(with["by"])
		if e != nil || d == 0 {
			err = fmt.Errorf("by: %q is not a duration such as 200ms or 1h", with["by"])
		}
		return d
	}
	switch name {
	case faults.ClockJump:
		s.clock.set(span())
		return func() { s.clock.set(0) }, err
	case faults.ClockDrift:
		ppm, e := strconv.ParseInt(with["ppm"], 10, 32)
		if e != nil {
			return nil, fmt.Errorf("ppm: %w", e)
		}
		s.clock.drift(ppm)
		return func() { s.clock.drift(0) }, nil
	case faults.DiskSlow:
		s.disk.slow(max(span(), 0))
		return func() { s.disk.slow(0) }, err
	case faults.DiskHang:
		s.disk.hang(true)
		return func() { s.disk.hang(false) }, nil
	case faults.DiskFull:
		s.disk.fail(errFull)
		return func() { s.disk.fail(nil) }, nil
	case faults.DiskShort:
		mb, e := strconv.ParseUint(with["left_mb"], 10, 31)
		if e != nil || mb == 0 {
			return nil, fmt.Errorf("left_mb: %q is not a positive integer", with["left_mb"])
		}
		s.disk.left.Store(mb << 20)
		return func() { s.disk.left.Store(0) }, nil
	case faults.FsyncError:
		s.disk.fail(errSync)
		return func() { s.disk.fail(nil) }, nil
	case wintrap.Fault:
		return s.wins.Set(with["step"]), nil
	case faults.Snapshot:
		return nil, s.eachGroup("take a snapshot", (*consensus.Group).Snapshot)
	case faults.MoveLeader:
		return nil, s.eachGroup("transfer leadership", giveAway)
	case faults.LoseUnsynced:
		return nil, nil // see servePut
	case faults.TornWrite:
		s.log.torn.Store(true)
		return func() { s.log.torn.Store(false) }, nil
	}
	return nil, fmt.Errorf("%w as %q", errNoFault, name)
}

// put injects a fault. If the fault is already active with the same parameters, put
// only postpones its expiry.
func (s *Set) put(name string, with map[string]string) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if l := s.active[name]; l != nil {
		if maps.Equal(l.with, with) {
			l.ends = time.Now().Add(faults.Lease)
			l.timer.Reset(faults.Lease)
			return nil
		}
		s.endLocked(name, l)
	}
	heal, err := s.make(name, with)
	if err != nil {
		if heal != nil {
			heal()
		}
		return err
	}
	s.cfg.Logger.Warn("a fault is injected", "fault", name, "with", with)
	if heal == nil {
		return nil
	}
	l := &lease{with: with, heal: heal, ends: time.Now().Add(faults.Lease)}
	l.timer = time.AfterFunc(faults.Lease, func() { s.expire(name, l) })
	s.active[name] = l
	return nil
}

// expire heals a fault when its timer fires, unless the lease was renewed in the
// meantime.
func (s *Set) expire(name string, l *lease) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.active[name] == l && !time.Now().Before(l.ends) {
		s.endLocked(name, l)
	}
}

// end heals a fault.
func (s *Set) end(name string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if l := s.active[name]; l != nil {
		s.endLocked(name, l)
	}
}

func (s *Set) endLocked(name string, l *lease) {
	l.timer.Stop()
	l.heal()
	delete(s.active, name)
	s.cfg.Logger.Warn("a fault is healed", "fault", name)
}

// list returns the active faults.
func (s *Set) list() []faults.Fault {
	s.mu.Lock()
	defer s.mu.Unlock()
	all := []faults.Fault{}
	for _, name := range slices.Sorted(maps.Keys(s.active)) {
		l := s.active[name]
		with := l.with
		if name == wintrap.Fault {
			shards, _ := json.Marshal(s.wins.Held()) // numbers always encode
			with = map[string]string{"step": with["step"], "shards": string(shards)}
		}
		all = append(all, faults.Fault{Name: name, With: with, LeftMS: time.Until(l.ends).Milliseconds()})
	}
	return all
}
