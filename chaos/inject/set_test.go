//go:build faults

package inject

import (
	"crypto/ed25519"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edgereel/edgereel/api/token"
	"github.com/edgereel/edgereel/chaos/faults"
	"github.com/edgereel/edgereel/storage"
)

func newSet() *Set { return New(Config{Logger: slog.New(slog.DiscardHandler), Die: func() {}}) }

// TestLease: a fault lasts as long as it is renewed, and no longer.
func TestLease(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSet()
		// In a bubble a time has no monotonic reading, so the wall clocks differ.
		ahead := func() time.Duration { return s.clock.now().Round(0).Sub(time.Now().Round(0)) }
		hour := map[string]string{"by": "1h"}
		for range 4 {
			if err := s.put(faults.ClockJump, hour); err != nil || ahead() != time.Hour {
				t.Fatalf("%v, %s ahead", err, ahead())
			}
			time.Sleep(faults.Lease - time.Second) //nolint:forbidigo // virtual time
		}
		time.Sleep(2 * time.Second) //nolint:forbidigo // virtual time
		if ahead() != 0 || len(s.list()) != 0 {
			t.Errorf("nobody renewed it, yet the clock is %s ahead", ahead())
		}
		// Another one of its kind takes its place.
		for _, by := range []string{"1h", "-1m"} {
			if err := s.put(faults.ClockJump, map[string]string{"by": by}); err != nil {
				t.Fatal(err)
			}
		}
		if ahead() != -time.Minute {
			t.Errorf("%s ahead", ahead())
		}
		s.end(faults.ClockJump)
		if err := s.put(faults.ClockDrift, map[string]string{"ppm": "500"}); err != nil {
			t.Fatal(err)
		}
		time.Sleep(8 * time.Second) //nolint:forbidigo // virtual time
		if ahead() != 4*time.Millisecond {
			t.Errorf("drifted by %s", ahead())
		}
		s.end(faults.ClockDrift)
	})
}

// TestFree: a node finds no more room than a fault leaves it.
func TestFree(t *testing.T) {
	s := newSet()
	there, size, err := s.disk.free(t.TempDir())
	if err != nil || there < 2<<20 {
		t.Skip("the system does not say what is free, or nothing is")
	}
	for _, with := range []string{"", "0", "-1", "much"} {
		if err := s.put(faults.DiskShort, map[string]string{"left_mb": with}); err == nil {
			t.Errorf("%q megabytes were taken", with)
		}
	}
	if err := s.put(faults.DiskShort, map[string]string{"left_mb": "1"}); err != nil {
		t.Fatal(err)
	}
	if free, of, err := s.disk.free(t.TempDir()); free != 1<<20 || of != size || err != nil {
		t.Errorf("%d of %d, %v", free, of, err)
	}
	s.end(faults.DiskShort)
	if free, _, _ := s.disk.free(t.TempDir()); free < 2<<20 {
		t.Errorf("%d are free after the fault", free)
	}
}

// TestShift: the wall clock moves, and what passed meanwhile does not.
func TestShift(t *testing.T) {
	at := time.Now()
	for _, by := range []time.Duration{0, time.Hour, -time.Hour, 999_999_999, -999_999_999, 1500 * time.Millisecond, -250 * time.Millisecond} {
		moved := shift(at, by)
		if wall := moved.Round(0).Sub(at.Round(0)); wall != by || moved.Sub(at) != 0 || !strings.Contains(moved.String(), "m=") {
			t.Errorf("by %s: the wall clock moved by %s, the time by %s: %s", by, wall, moved.Sub(at), moved)
		}
	}
}

// TestDisk: each fault of the disk does to a commit what it says.
func TestDisk(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for _, tc := range []struct {
			fault   string
			with    map[string]string
			takes   time.Duration
			err     error
			written bool
		}{
			{faults.DiskSlow, map[string]string{"by": "2s"}, 2 * time.Second, nil, true},
			{faults.DiskHang, nil, faults.Lease, nil, true},
			{faults.DiskFull, nil, 0, syscall.ENOSPC, false},
			{faults.FsyncError, nil, 0, errSync, true},
		} {
			s := newSet()
			if err := s.put(tc.fault, tc.with); err != nil {
				t.Fatal(err)
			}
			written, began := false, time.Now()
			err := s.disk.commit(nil, func() error { written = true; return nil })
			if !errors.Is(err, tc.err) || written != tc.written || time.Since(began) != tc.takes {
				t.Errorf("%s: %v after %s, written %t", tc.fault, err, time.Since(began), written)
			}
			s.end(tc.fault)
			if err := s.disk.commit(nil, func() error { return nil }); err != nil {
				t.Errorf("%s was healed: %v", tc.fault, err)
			}
		}
	})
}

// TestTorn: half of the next write is on the disk when the process dies.
func TestTorn(t *testing.T) {
	dir, died := t.TempDir(), false
	fs := &tornFS{FS: storage.Dir(dir), die: func() { died = true }}
	f, err := fs.Open("log", true)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = f.Close() }()
	fs.torn.Store(true)
	for _, text := range []string{"abcd", "e"} {
		if _, err := f.WriteAt([]byte(text), 0); err != nil {
			t.Fatal(err)
		}
		if b, err := os.ReadFile(dir + "/log"); err != nil || !died || string(b) != map[string]string{"abcd": "ab", "e": "eb"}[text] {
			t.Errorf("%q, died %t, %v", b, died, err)
		}
	}
}

// TestLoseUnsynced: the caller has its answer when the process dies, or it would
// take the fault for one that could not be made.
func TestLoseUnsynced(t *testing.T) {
	s, answer := newSet(), httptest.NewRecorder()
	died := false
	s.cfg.Die = func() { died = answer.Flushed && answer.Code == http.StatusOK }
	request := httptest.NewRequestWithContext(t.Context(), http.MethodPut, faults.Path+faults.LoseUnsynced, strings.NewReader("{}"))
	request.SetPathValue("name", faults.LoseUnsynced)
	if s.servePut(answer, request); !died {
		t.Errorf("the process did not die, or before it answered: %d, flushed %t", answer.Code, answer.Flushed)
	}
}

// TestRegister: only a token with the role gets through.
func TestRegister(t *testing.T) {
	public, private, err := ed25519.GenerateKey(nil)
	if err != nil {
		t.Fatal(err)
	}
	s := newSet()
	s.cfg.Tokens = token.Verifier{Keys: map[string]ed25519.PublicKey{"k": public}, Audience: "c"}
	issuer := token.Issuer{Key: private, KeyID: "k", Audience: "c"}
	mux := http.NewServeMux()
	s.Register(mux)
	bearer := func(role string) string {
		text, err := issuer.Operator("house", []string{role}, time.Hour)
		if err != nil {
			t.Fatal(err)
		}
		return text
	}
	for i, tc := range []struct {
		method, name, token, body string
		code                      int
		says                      string
	}{
		{http.MethodPut, faults.ClockJump, "", "", 401, ""},
		{http.MethodPut, faults.ClockJump, bearer("admin"), "", 403, "role chaos"},
		{http.MethodPut, faults.ClockJump, bearer(faults.Role), `{"with":{"by":"soon"}}`, 400, "not a duration"},
		{http.MethodPut, "flood", bearer(faults.Role), "", 400, "no such fault"},
		{http.MethodPut, faults.ClockJump, bearer(faults.Role), `{"with":{"by":"1h"}}`, 200, ""},
		{http.MethodGet, "", bearer(faults.Role), "", 200, `"name":"clock_jump"`},
		{http.MethodDelete, faults.ClockJump, bearer(faults.Role), "", 200, ""},
		{http.MethodGet, "", bearer(faults.Role), "", 200, "[]"},
	} {
		answer := httptest.NewRecorder()
		request := httptest.NewRequestWithContext(t.Context(), tc.method, faults.Path+tc.name, strings.NewReader(tc.body))
		if tc.token != "" {
			request.Header.Set("Authorization", "Bearer "+tc.token)
		}
		mux.ServeHTTP(answer, request)
		if answer.Code != tc.code || !strings.Contains(answer.Body.String(), tc.says) {
			t.Error(fmt.Sprint(i), tc.method, tc.name, answer.Code, answer.Body.String())
		}
	}
}
