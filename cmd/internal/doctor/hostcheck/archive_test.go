package hostcheck

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/edgereel/edgereel/cmd/internal/doctor/finding"
)

func TestBeside_WarnsOfMissingArchive(t *testing.T) {
	cfg := hosts(t)[0]
	dir := filepath.Join(t.TempDir(), "archive")
	cfg.Storage.Archive.Folder = dir
	if f := find(t, Beside(cfg), "archive"); f.State != finding.Warning {
		t.Errorf("missing archive: %+v", f)
	}
	if err := os.Mkdir(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	if f := find(t, archive(dir), "archive"); f.State != finding.Fine {
		t.Errorf("mounted archive: %+v", f)
	}
}
