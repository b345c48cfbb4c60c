package storage

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"os/exec"
	"strconv"
	"testing"

	"github.com/hashicorp/raft"

	"github.com/edgereel/edgereel/testkit/tier"
)

// The child process of TestLong_KilledChild is this test binary again.
const (
	childDir  = "EDGEREEL_STORAGE_CHILD"
	childSeed = "EDGEREEL_STORAGE_SEED"
	childKind = "EDGEREEL_STORAGE_KIND"
	childAck  = 7 // changes between two acknowledgements
)

// groupState is what one group's log holds, as index to term.
type groupState = map[uint64]uint64

func bounds(w groupState) (first, last uint64) {
	for i := range w {
		if first == 0 || i < first {
			first = i
		}
		last = max(last, i)
	}
	return first, last
}

// nextChange draws a change, makes it in w and returns how to make it in a log.
func nextChange(r *rand.Rand, w *[2]groupState, term uint64) (group int, change func(GroupLog) error) {
	group = r.IntN(2)
	m := w[group]
	first, last := bounds(m)
	switch {
	case last-first > 60:
		to := last - 20
		for i := first; i <= to; i++ {
			delete(m, i)
		}
		return group, func(g GroupLog) error { return g.DeleteRange(first, to) }
	case len(m) > 4 && r.IntN(6) == 0:
		from := last - r.Uint64N(3)
		for i := from; i <= last; i++ {
			delete(m, i)
		}
		return group, func(g GroupLog) error { return g.DeleteRange(from, last) }
	}
	var logs []*raft.Log
	for range 1 + r.IntN(6) {
		last++
		m[last] = term
		logs = append(logs, &raft.Log{Index: last, Term: term, Data: make([]byte, r.IntN(3000))})
	}
	return group, func(g GroupLog) error { return g.StoreLogs(logs) }
}

func readStates(s *Store) (w [2]groupState, err error) {
	for k := range w {
		w[k] = groupState{}
		g := s.Group(uint32(k + 1))
		first, err1 := g.FirstIndex()
		last, err2 := g.LastIndex()
		if err := errors.Join(err1, err2); err != nil {
			return w, err
		}
		for i := first; i != 0 && i <= last; i++ {
			var l raft.Log
			if err := g.GetLog(i, &l); err != nil {
				return w, err
			}
			w[k][i] = l.Term
		}
	}
	return w, nil
}

func childConfig(dir string) (Config, error) {
	kind, err := ParseLogKind(os.Getenv(childKind))
	return Config{Dir: dir, Cluster: "c", Node: "n", Log: kind, SegmentBytes: 64 << 10, CacheBytes: 4096}, err
}

// TestChild changes logs until it is killed, and says how far they are on disk.
func TestChild(t *testing.T) {
	dir := os.Getenv(childDir)
	if dir == "" {
		t.Skip("a part of TestLong_KilledChild")
	}
	cfg, err := childConfig(dir)
	if err != nil {
		t.Fatal(err)
	}
	s, err := Open(cfg)
	if err != nil {
		t.Fatal(err)
	}
	w, err := readStates(s)
	if err != nil {
		t.Fatal(err)
	}
	seed, err := strconv.ParseUint(os.Getenv(childSeed), 10, 64)
	if err != nil {
		t.Fatal(err)
	}
	r := rand.New(rand.NewPCG(seed, 1))
	for n := uint64(1); ; n++ {
		group, change := nextChange(r, &w, n)
		if err := change(s.Group(uint32(group + 1))); err != nil {
			t.Fatal(err)
		}
		if n%childAck > 0 {
			continue
		}
		for id := range uint32(2) {
			g := s.Group(id + 1)
			if err := g.Await(g.Ticket()); err != nil {
				t.Fatal(err)
			}
		}
		fmt.Fprintf(os.Stderr, "%d\n", n)
	}
}

// TestLong_KilledChild kills a process with SIGKILL that writes to a real disk,
// again and again on the same folder, and compares with what it said.
func TestLong_KilledChild(t *testing.T) {
	tier.Long(t)
	for _, kind := range kinds {
		t.Run(kind.String(), func(t *testing.T) {
			dir := t.TempDir()
			t.Setenv(childKind, kind.String())
			w := [2]groupState{{}, {}}
			r := rand.New(rand.NewPCG(1, uint64(kind)))
			for round := range uint64(60) {
				acked := killChild(t, dir, round, r.IntN(60))
				w = judgeChild(t, dir, round, acked, w)
			}
		})
	}
}

// killChild lets a child run until it has acknowledged often enough, and
// returns its last word.
func killChild(t *testing.T, dir string, seed uint64, lines int) (acked int) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^TestChild$")
	cmd.Env = append(os.Environ(), childDir+"="+dir, childSeed+"="+strconv.FormatUint(seed, 10))
	out, err := cmd.StderrPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	in := bufio.NewReader(out)
	for n := 0; ; n++ {
		if n == lines {
			_ = cmd.Process.Kill()
		}
		line, err := in.ReadString('\n')
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			t.Fatal(err)
		}
		if acked, err = strconv.Atoi(line[:len(line)-1]); err != nil {
			t.Fatalf("the child says %q", line)
		}
	}
	if err := cmd.Wait(); err == nil {
		t.Fatal("the child ended by itself")
	}
	return acked
}

// judgeChild opens the folder and returns what it holds: the state after some
// change from the acknowledged one on.
func judgeChild(t *testing.T, dir string, seed uint64, acked int, w [2]groupState) [2]groupState {
	t.Helper()
	cfg, err := childConfig(dir)
	if err != nil {
		t.Fatal(err)
	}
	s, err := Open(cfg)
	if err != nil {
		t.Fatalf("round %d: %v", seed, err)
	}
	got, err := readStates(s)
	if err := errors.Join(err, s.Close()); err != nil {
		t.Fatal(err)
	}
	r := rand.New(rand.NewPCG(seed, 1))
	for n := 0; n <= acked+2*childAck; n++ {
		if n > 0 {
			nextChange(r, &w, uint64(n))
		}
		if n >= acked && fmt.Sprint(w) == fmt.Sprint(got) {
			return got
		}
	}
	t.Fatalf("round %d: after change %d was acknowledged the logs hold %v", seed, acked, got)
	return got
}
