//go:build unix

package studio

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/edgereel/edgereel/gamelogic/gate"
)

// A report describes an unreleased game, so the user's umask decides who can read it.
// The umask belongs to the process, so this test must not run in parallel.
func TestWriteReport_RespectsUmask(t *testing.T) {
	path := filepath.Join(t.TempDir(), "report.html")
	for umask, want := range map[int]os.FileMode{0o022: 0o644, 0o077: 0o600} {
		previous := syscall.Umask(umask)
		err := writeReport(path, &gate.Report{})
		syscall.Umask(previous)
		if err != nil {
			t.Fatal(err)
		}
		info, err := os.Stat(path)
		if err != nil {
			t.Fatal(err)
		}
		if got := info.Mode().Perm(); got != want {
			t.Errorf("with umask %03o the report has mode %03o, want %03o", umask, got, want)
		}
	}
}
