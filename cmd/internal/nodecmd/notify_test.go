//go:build unix

package nodecmd_test

import (
	"net"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/edgereel/edgereel/cmd/internal/nodecmd"
)

// supervisor is the far side of the protocol.
type supervisor struct {
	t    *testing.T
	conn *net.UnixConn
	env  map[string]string
}

func listen(t *testing.T) *supervisor {
	t.Helper()
	path := filepath.Join(t.TempDir(), "s")
	conn, err := net.ListenUnixgram("unixgram", &net.UnixAddr{Name: path, Net: "unixgram"})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })
	return &supervisor{t, conn, map[string]string{"NOTIFY_SOCKET": path}}
}

func (s *supervisor) getenv(name string) string { return s.env[name] }

// until reads until a line is there, and gives all that were said before it.
func (s *supervisor) until(line string) (before []string) {
	s.t.Helper()
	if err := s.conn.SetReadDeadline(time.Now().Add(20 * time.Second)); err != nil {
		s.t.Fatal(err)
	}
	buffer := make([]byte, 4096)
	for {
		n, err := s.conn.Read(buffer)
		if err != nil {
			s.t.Fatalf("no %s after %q: %v", line, before, err)
		}
		lines := strings.Split(string(buffer[:n]), "\n")
		if slices.Contains(lines, line) {
			return before
		}
		before = append(before, lines...)
	}
}

func TestStart_TellsReadinessLifeAndStop(t *testing.T) {
	s := listen(t)
	s.env["WATCHDOG_USEC"] = "30000"
	var reason, dead atomic.Value
	reason.Store("shard 1: no leader\nis known")
	dead.Store("")
	text := func(v *atomic.Value) func() string { return func() string { return v.Load().(string) } }
	end, err := nodecmd.Start(t.Context(), s.getenv, nodecmd.Service{Ready: text(&reason), Live: text(&dead)})
	if err != nil {
		t.Fatal(err)
	}
	s.until("STATUS=not ready: shard 1: no leader is known")
	if before := s.until("WATCHDOG=1"); slices.Contains(before, "READY=1") {
		t.Error("ready before it was")
	}
	reason.Store("")
	s.until("READY=1")
	// Readiness comes and goes; a start is over once.
	reason.Store("draining")
	s.until("STATUS=not ready: draining")
	dead.Store("stuck")
	reason.Store("")
	if before := s.until("STATUS=ready"); slices.Contains(before, "READY=1") {
		t.Error("ready a second time")
	}
	end()
	if before := s.until("STOPPING=1"); slices.Contains(before, "WATCHDOG=1") {
		t.Error("the watchdog hears of a service that is beyond help")
	}
}

func TestStart_NobodyAsked(t *testing.T) {
	end, err := nodecmd.Start(t.Context(), func(string) string { return "" }, nodecmd.Service{})
	if err != nil {
		t.Fatal(err)
	}
	end()
	gone := func(string) string { return filepath.Join(t.TempDir(), "none") }
	if end, err = nodecmd.Start(t.Context(), gone, nodecmd.Service{}); err == nil {
		t.Error("no error for a socket that is not there")
	}
	end()
}
