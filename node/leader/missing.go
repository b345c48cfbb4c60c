package leader

import (
	"errors"
	"sync"
	"time"

	"github.com/edgereel/edgereel/node/rounds"
	"github.com/edgereel/edgereel/node/seeds"
	"github.com/edgereel/edgereel/wallet"
)

// A leader that lacks a module or key waits for it, and then tries to transfer
// leadership to another node. The wait grows by a factor of waitGrowth after each
// attempt. Without this backoff, one player's retries could cause constant leader
// changes if no node has the item.
const (
	defaultModuleWait = 5 * time.Second
	longestWait       = time.Hour
	waitGrowth        = 8
	fetchEvery        = time.Second
	// mostLacked limits the number of missing items that are tracked.
	mostLacked = 4096
)

// Lack identifies something that a request needs and this node does not have. It is
// either a module with its meter version and fuel limit, or the key that sealed a
// session's seed.
type Lack struct {
	Module       wallet.Hash
	MeterVersion uint16
	FuelPerStep  uint64
	SeedKey      string
}

// lacking tracks missing modules and keys. It decides when to fetch a module, and when
// to stop waiting for an item and transfer leadership to a node that has it. The mutex
// guards all fields.
type lacking struct {
	mu    sync.Mutex
	waits map[Lack]*wait
	// overdue lists the missing items that have triggered a request to transfer
	// leadership.
	overdue []Lack
}

// wait tracks one missing module or seed key. It records when the current wait began,
// when the last fetch was due, and how long to wait before transferring leadership.
type wait struct {
	since, asked time.Time
	patience     time.Duration
}

// lackedBy returns the missing item that caused err, if any.
func lackedBy(err error, ev *wallet.Evaluation, keyID string) (Lack, bool) {
	switch {
	case errors.Is(err, rounds.ErrNoModule), errors.Is(err, rounds.ErrBudget):
		return Lack{Module: ev.Digest, MeterVersion: ev.MeterVersion, FuelPerStep: ev.FuelPerStep}, true
	case errors.Is(err, seeds.ErrUnknownKey):
		return Lack{SeedKey: keyID}, true
	}
	return Lack{}, false
}

// missed records that a request failed because this node lacks a module or seed key.
// It may request a fetch or a leadership transfer, but does not block.
func (s *Service) missed(lack Lack, err error) {
	fetch, give := s.lacking.note(lack, s.cfg.Now(), s.cfg.ModuleWait)
	if fetch {
		s.cfg.Logger.Warn("this node lacks what a player needs", "shard", s.cfg.Shard, "module", lack.Module.String(), "seed_key", lack.SeedKey, "error", err)
		// Fetch only if the module itself is missing. Fetching would not fix a
		// mismatched fuel limit or a missing seed key.
		if s.cfg.Fetch != nil && errors.Is(err, rounds.ErrNoModule) {
			s.cfg.Fetch(lack.Module)
		}
	}
	if give && s.cfg.GiveAway != nil {
		s.cfg.GiveAway()
	}
}

// Overdue returns and clears the list of modules and keys that have been missing long
// enough to trigger Config.GiveAway. Leadership should be transferred only to a node
// that has them.
func (s *Service) Overdue() []Lack {
	s.lacking.mu.Lock()
	defer s.lacking.mu.Unlock()
	list := s.lacking.overdue
	s.lacking.overdue = nil
	return list
}

// note records that a request needed a missing module or key. It reports whether to
// fetch the item now and whether to transfer leadership.
func (l *lacking) note(lack Lack, now time.Time, patience time.Duration) (fetch, give bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.waits == nil {
		l.waits = map[Lack]*wait{}
	}
	w := l.waits[lack]
	if w == nil {
		if len(l.waits) >= mostLacked {
			return false, false
		}
		w = &wait{since: now, patience: patience}
		l.waits[lack] = w
	}
	if w.asked.IsZero() || now.Sub(w.asked) >= fetchEvery {
		w.asked, fetch = now, true
	}
	if now.Sub(w.since) >= w.patience {
		w.since, w.patience, give = now, min(waitGrowth*w.patience, max(longestWait, patience)), true
		l.overdue = append(l.overdue, lack)
	}
	return fetch, give
}

// found stops tracking an item that is now available.
func (l *lacking) found(lack Lack) {
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.waits, lack)
}
