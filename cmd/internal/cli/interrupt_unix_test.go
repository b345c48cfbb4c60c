//go:build unix

package cli

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/edgereel/edgereel/gamelogic/gate"
	"github.com/edgereel/edgereel/testkit/tier"
)

// signalAt sends a signal to this process once a command has printed a text. Signals reach every
// running command, so its tests must not run in parallel.
type signalAt struct {
	bytes.Buffer
	t      *testing.T
	text   string
	signal syscall.Signal
	sent   bool
}

func (s *signalAt) Write(p []byte) (int, error) {
	if !s.sent && strings.Contains(string(p), s.text) {
		s.sent = true
		if err := syscall.Kill(os.Getpid(), s.signal); err != nil {
			s.t.Error(err)
		}
	}
	return s.Buffer.Write(p)
}

func TestStudio_SavesItsCheckpointOnASignal(t *testing.T) {
	tier.CI(t)
	game := filepath.Join("..", "..", "..", "games", "harbor-lines")
	module := filepath.Join(game, "harbor-lines.wasm")
	for _, c := range []struct {
		args   []string
		text   string
		signal syscall.Signal
	}{
		{[]string{"simulate", module, "--mode", "base", "--rounds", "1e9"}, " left", syscall.SIGINT},
		{
			[]string{"check", module, "--par", filepath.Join(game, "par.json"), "--rounds", "1e9", "--max-leaves", "1"},
			string(gate.StageSimulate) + " ", syscall.SIGTERM,
		},
	} {
		path := filepath.Join(t.TempDir(), "checkpoint")
		stderr := &signalAt{t: t, text: c.text, signal: c.signal}
		var stdout bytes.Buffer
		args := append([]string{"studio"}, append(c.args, "--checkpoint", path, "--json")...)
		code := Main(t.Context(), args, strings.NewReader(""), &stdout, stderr)
		if code != ExitFailed || stdout.Len() > 0 || !strings.Contains(stderr.String(), "interrupted") {
			t.Errorf("%s exits with %d: %s%s", c.args[0], code, &stdout, stderr)
		}
		if saved, err := os.ReadFile(path); err != nil || len(saved) == 0 {
			t.Errorf("%s has saved %d bytes: %v", c.args[0], len(saved), err)
		}
	}
}
