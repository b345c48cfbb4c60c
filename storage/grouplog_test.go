package storage

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"
)

func TestGroup_Tickets(t *testing.T) {
	s := openTest(t, t.TempDir())
	g := s.Group(1)
	if g.Ticket() != 0 {
		t.Fatalf("a new log has ticket %d", g.Ticket())
	}
	storeLogs(t, g, 1, 10)
	before := g.Ticket()
	if err := g.DeleteRange(8, 10); err != nil {
		t.Fatal(err)
	}
	if before == 0 || g.Ticket() <= before {
		t.Fatalf("ticket %d after an append, and %d after a truncation", before, g.Ticket())
	}
	if err := g.Await(g.Ticket()); err != nil {
		t.Fatal(err)
	}
	s.Abandon()
	if err := g.Await(g.Ticket()); !errors.Is(err, ErrClosed) {
		t.Fatalf("Await after Abandon = %v", err)
	}
}

// TestStore_Lag holds a commit: the request's age is seen at once, and its time
// afterwards.
func TestStore_Lag(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cfg := testConfig(t.TempDir())
		hold := make(chan struct{})
		cfg.Commit = func(_ <-chan struct{}, commit func() error) error {
			<-hold
			return commit()
		}
		s, err := Open(cfg)
		if err != nil {
			t.Fatal(err)
		}
		defer func() { _ = s.Close() }()
		if oldest, p99 := s.Lag(); oldest != 0 || p99 != 0 {
			t.Fatalf("an idle store lags %v, normally %v", oldest, p99)
		}
		done := make(chan error, 1)
		go func() { done <- s.Group(1).StoreLog(entry(1)) }()
		<-time.After(3 * time.Second)
		synctest.Wait()
		if oldest, p99 := s.Lag(); oldest != 3*time.Second || p99 != 0 {
			t.Fatalf("with a commit held the store lags %v, normally %v", oldest, p99)
		}
		close(hold)
		if err := <-done; err != nil {
			t.Fatal(err)
		}
		if oldest, p99 := s.Lag(); oldest != 0 || p99 != 3*time.Second {
			t.Fatalf("after the commit the store lags %v, normally %v", oldest, p99)
		}
	})
}

func TestStore_SetMarks(t *testing.T) {
	dir := t.TempDir()
	cfg := testConfig(dir)
	var o countingObserver
	cfg.Observer = &o
	s, err := Open(cfg)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = s.Close() }()
	values := map[string][]byte{"a": []byte("1"), "b": []byte("2"), "c": {}}
	if err := s.SetMarks(values); err != nil {
		t.Fatal(err)
	}
	once := o.commits.Load()
	if err := errors.Join(s.SetMarks(values), s.SetMark("a", []byte("1"))); err != nil || o.commits.Load() != once {
		t.Fatalf("%d commits after %d for values that were there, %v", o.commits.Load(), once, err)
	}
	if err := s.SetMarks(map[string][]byte{"a": []byte("9"), "b": []byte("2")}); err != nil || o.commits.Load() != once+1 {
		t.Fatalf("%d commits after %d for one change, %v", o.commits.Load(), once, err)
	}
	s.Abandon()
	s = openTest(t, dir)
	for k, want := range map[string]string{"a": "9", "b": "2", "c": ""} {
		if got, ok := s.Mark(k); !ok || string(got) != want {
			t.Errorf("mark %s = %q, %v after a crash", k, got, ok)
		}
	}
	if err := s.SetMarks(map[string][]byte{"d": []byte("4"), "big": make([]byte, maxKeyValueSize)}); err == nil {
		t.Fatal("a table over its limit was taken")
	}
	if _, ok := s.Mark("d"); ok {
		t.Fatal("half of a refused call was kept")
	}
}
