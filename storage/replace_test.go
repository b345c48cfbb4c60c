package storage

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/edgereel/edgereel/storage/internal/disk"
	"github.com/edgereel/edgereel/storage/internal/logtest"
)

// A disk that is away for a moment looks like a damaged one. A start that meanwhile began
// to move the store and could not is no reason for the next one to do it.
func TestOpenAnew_DiskIsBack(t *testing.T) {
	cfg := Config{Dir: t.TempDir(), Cluster: "c", Node: "a"}
	s, err := Open(cfg)
	if err == nil {
		err = errors.Join(s.SetMark("voted", []byte("for b")), s.Close())
	}
	if err != nil {
		t.Fatal(err)
	}
	// What the start has written before its first rename failed.
	if err := os.WriteFile(filepath.Join(cfg.Dir, anewName), []byte("begun\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if !BegunAnew(cfg.Dir) {
		t.Fatal("not begun")
	}
	s, kept, err := OpenAnew(cfg, func(*Store) error { return errors.New("it is not new") })
	if err != nil {
		t.Fatal(err)
	}
	if voted, _ := s.Mark("voted"); string(voted) != "for b" || kept != "" || BegunAnew(cfg.Dir) {
		t.Errorf("it has %q, the old one is in %q", voted, kept)
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
}

// Wherever a start dies that begins anew, the next one ends it: no store is opened in which
// nothing says that it has to join.
func TestOpenAnew_Interrupted(t *testing.T) {
	cfg := Config{Dir: t.TempDir(), Cluster: "c", Node: "a"}
	s, err := Open(cfg)
	if err == nil {
		err = s.Close()
	}
	if err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(cfg.Dir, nodeFileName)
	logtest.DamageAt(t, path, 16+3)
	logtest.DamageAt(t, path, os.Getpagesize()+16+3)
	died := errors.New("died")
	for range 2 {
		if _, kept, err := OpenAnew(cfg, func(*Store) error { return died }); !errors.Is(err, died) || kept == "" || !BegunAnew(cfg.Dir) {
			t.Fatalf("kept in %q, %v", kept, err)
		}
	}
	s, _, err = OpenAnew(cfg, func(s *Store) error { return s.SetMark("joins", []byte("yes")) })
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = s.Close() }()
	if joins, _ := s.Mark("joins"); string(joins) != "yes" || BegunAnew(cfg.Dir) {
		t.Errorf("the new store says %q", joins)
	}
	if _, err := os.Stat(filepath.Join(cfg.Dir, disk.DamagedName, "1", nodeFileName)); err != nil {
		t.Errorf("the damaged store: %v", err)
	}
}
