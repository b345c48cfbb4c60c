package storage

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/hashicorp/raft"

	"github.com/edgereel/edgereel/storage/memfs"
	"github.com/edgereel/edgereel/testkit/tier"
)

// killed is what every call gives that meets a killed process.
var errKilled = errors.New("killed")

// history is what a client knows: the state after every change it asked for,
// and which of them it was told are durable.
type history struct {
	states []string // of the logs, after each change
	terms  []uint64 // of the stable store
	acked  int      // index of states
	term   int      // index of terms
}

// scenario drives two groups through appends, conflicts, compactions and terms,
// awaiting only some of the changes, until it is killed or ends.
func scenario(s *Store, h *history) {
	w := [2]map[uint64]uint64{{}, {}} // index to term
	note := func() { h.states = append(h.states, describe(w)) }
	note()
	h.terms = []uint64{0}
	await := func(g GroupLog) bool {
		if g.Await(g.Ticket()) != nil {
			return false
		}
		h.acked = len(h.states) - 1
		return true
	}
	next := [2]uint64{1, 1}
	for i := range uint64(32) {
		k := i % 2
		g := s.Group(uint32(k + 1))
		if i%5 == 4 { // a new term, always durable when the call returns
			h.terms = append(h.terms, i)
			if g.SetUint64([]byte("CurrentTerm"), i) != nil {
				return
			}
			h.term = len(h.terms) - 1
		}
		switch {
		case i%8 >= 6 && next[k] > 4: // a conflict: truncate, and write otherwise
			lo := next[k] - 2
			for j := lo; j < next[k]; j++ {
				delete(w[k], j)
			}
			note()
			if g.DeleteRange(lo, next[k]-1) != nil {
				return
			}
			next[k] = lo
		case (i%8 == 5 || i%8 == 2) && next[k] > 4:
			for j := range next[k] - 3 {
				delete(w[k], j)
			}
			note()
			if first, _ := g.FirstIndex(); g.DeleteRange(first, next[k]-4) != nil {
				return
			}
		}
		var logs []*raft.Log
		for range 1 + i%4 {
			w[k][next[k]] = i + 1
			logs = append(logs, &raft.Log{Index: next[k], Term: i + 1, Data: []byte(strings.Repeat("x", int(i*37%300)))})
			next[k]++
		}
		note()
		if g.StoreLogs(logs) != nil || i%3 == 2 && !await(g) {
			return
		}
	}
	if s.Group(1).Await(s.Group(1).Ticket()) == nil {
		await(s.Group(2))
	}
}

func describe(w [2]map[uint64]uint64) string {
	var b strings.Builder
	for k, m := range w {
		for i := range uint64(200) {
			if t, ok := m[i]; ok {
				fmt.Fprintf(&b, "%d/%d=%d ", k+1, i, t)
			}
		}
	}
	return b.String()
}

// judge compares a reopened store with what the client knows: everything it was
// told is there, and what it was not told is there in order or not at all.
func judge(t *testing.T, s *Store, h *history) {
	t.Helper()
	w := [2]map[uint64]uint64{{}, {}}
	term := uint64(0)
	for k := range w {
		g := s.Group(uint32(k + 1))
		first, err1 := g.FirstIndex()
		last, err2 := g.LastIndex()
		for i := first; i != 0 && i <= last; i++ {
			var l raft.Log
			if err := g.GetLog(i, &l); err != nil {
				t.Fatalf("entry %d of group %d: %v", i, k+1, err)
			}
			w[k][i] = l.Term
		}
		v, err3 := g.GetUint64([]byte("CurrentTerm"))
		if err := errors.Join(err1, err2, err3); err != nil {
			t.Fatal(err)
		}
		term = max(term, v)
	}
	got := describe(w)
	found := false
	for _, state := range h.states[h.acked:] {
		found = found || state == got
	}
	if !found {
		t.Fatalf("after the crash the logs hold\n%s\nacknowledged was\n%s\nasked for\n%s", got, h.states[h.acked], h.states[len(h.states)-1])
	}
	if term != h.terms[h.term] && (h.term+1 == len(h.terms) || term != h.terms[h.term+1]) {
		t.Fatalf("after the crash the term is %d, acknowledged was %d of %v", term, h.terms[h.term], h.terms)
	}
}

// TestStore_KilledAtEveryWrite kills the process at every change that reaches
// the disk, before or after it, and of the segments loses and tears what was
// not synced.
func TestStore_KilledAtEveryWrite(t *testing.T) {
	t.Run("segments", func(t *testing.T) {
		for k, more := 0, true; more; k++ {
			for seed := range tier.Small[uint64](1, 2) {
				more = killSegments(t, k, seed)
			}
		}
	})
	t.Run("bolt", func(t *testing.T) {
		for k, more := 0, true; more; k++ {
			for _, committed := range []bool{false, true} {
				more = killCommit(t, k, committed)
			}
		}
	})
}

// killSegments loses power when the k-th change reaches the segments' folder,
// and reports whether it came to that.
func killSegments(t *testing.T, k int, seed uint64) bool {
	fs := memfs.New()
	var mu sync.Mutex
	var left *memfs.FS
	n := 0
	fs.SetBefore(func(string, string) {
		mu.Lock()
		defer mu.Unlock()
		if n++; n > k && left == nil {
			left = fs.Crash(rand.New(rand.NewPCG(seed, uint64(k))))
		}
	})
	cfg := Config{Dir: t.TempDir(), Cluster: "c", Node: "n", Log: LogSegments, LogFS: fs, SegmentBytes: 2 << 10, CacheBytes: 300}
	h := &history{}
	s, err := Open(cfg)
	if err == nil {
		scenario(s, h)
		s.Abandon()
	} else {
		h.states, h.terms = []string{""}, []uint64{0}
	}
	fs.SetBefore(nil)
	mu.Lock()
	after := left
	mu.Unlock()
	if after == nil {
		after = fs.Crash(rand.New(rand.NewPCG(seed, 0)))
	}
	cfg.LogFS = after
	if s, err = Open(cfg); err != nil {
		t.Fatalf("killed at change %d, seed %d: %v", k, seed, err)
	}
	judge(t, s, h)
	s.Abandon()
	return left != nil
}

// TestStore_SegmentFaultTable fails every change and sync of the segments in turn, with
// and without effect, then loses power or only the process. A failure that
// could cost anything is told to the owner once.
func TestStore_SegmentFaultTable(t *testing.T) {
	for _, persisted := range []bool{false, true} {
		met := map[string]bool{}
		for k, what := 0, "first"; what != ""; k++ {
			for seed := range tier.Small[uint64](1, 2) {
				what = failSegments(t, k, persisted, seed)
			}
			met[what] = true
		}
		for _, want := range []string{"create", "write", "sync", "rename", "syncdir", "remove"} {
			if !met[want] {
				t.Errorf("no %s was failed: %v", want, met)
			}
		}
	}
}

// failSegments fails the k-th step and names it; empty when there was none.
func failSegments(t *testing.T, k int, persisted bool, seed uint64) (what string) {
	fs := memfs.New()
	n := 0
	fs.SetFault(func(step, _ string) (bool, bool) {
		if n++; n == k+1 {
			what = step
			return true, persisted
		}
		return false, false
	})
	var fatal atomic.Int32
	told := make(chan struct{})
	cfg := Config{Dir: t.TempDir(), Cluster: "c", Node: "n", Log: LogSegments, LogFS: fs, SegmentBytes: 2 << 10, CacheBytes: 300}
	cfg.OnFatal = func(error) {
		if fatal.Add(1) == 1 {
			close(told)
		}
	}
	h := &history{states: []string{""}, terms: []uint64{0}}
	s, err := Open(cfg)
	if err == nil {
		h.states, h.terms = nil, nil
		scenario(s, h)
		err = s.Group(1).Await(s.Group(1).Ticket())
		if errors.Is(err, ErrFailed) {
			<-told
		}
		s.Abandon()
	}
	if errors.Is(err, ErrFailed) != (fatal.Load() == 1) && err != nil || fatal.Load() > 1 {
		t.Fatalf("step %d (%s): %v, yet OnFatal was called %d times", k, what, err, fatal.Load())
	}
	var after *memfs.FS
	if seed == 0 {
		fs.SetFault(nil)
		after = fs.Exit()
	} else {
		after = fs.Crash(rand.New(rand.NewPCG(seed, uint64(k))))
	}
	cfg.LogFS, cfg.OnFatal = after, nil
	if s, err = Open(cfg); err != nil {
		t.Fatalf("step %d (%s) failed, persisted=%v, seed %d: %v", k, what, persisted, seed, err)
	}
	judge(t, s, h)
	s.Abandon()
	return what
}

// killCommit kills the process in its k-th commit of the node file.
func killCommit(t *testing.T, k int, committed bool) bool {
	cfg := Config{Dir: t.TempDir(), Cluster: "c", Node: "n", Log: LogBolt}
	n, met := 0, false
	cfg.Commit = func(_ <-chan struct{}, commit func() error) error {
		if n++; n <= k {
			return commit()
		}
		met = true
		if committed {
			if err := commit(); err != nil {
				return err
			}
		}
		return errKilled
	}
	s, err := Open(cfg)
	if err != nil {
		t.Fatal(err)
	}
	h := &history{}
	scenario(s, h)
	s.Abandon()
	cfg.Commit = nil
	if s, err = Open(cfg); err != nil {
		t.Fatalf("killed at commit %d: %v", k, err)
	}
	judge(t, s, h)
	s.Abandon()
	return met
}
