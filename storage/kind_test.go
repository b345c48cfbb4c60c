package storage

import (
	"encoding/hex"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/storage/internal/disk"
)

// TestLogKind_IsRecorded: a folder keeps the kind it was made with, whatever the
// configuration says later.
func TestLogKind_IsRecorded(t *testing.T) {
	for _, kind := range kinds {
		dir := t.TempDir()
		s := openKind(t, dir, kind)
		storeLogs(t, s.Group(1), 1, 20)
		if err := errors.Join(s.Group(1).SetUint64([]byte("CurrentTerm"), 5), s.Close()); err != nil {
			t.Fatal(err)
		}
		for _, wish := range kinds {
			s := openKind(t, dir, wish)
			if s.LogKind() != kind || s.LogKind().String() != kind.String() {
				t.Fatalf("a folder of %v opens as %v when %v is asked for", kind, s.LogKind(), wish)
			}
			checkLogs(t, s.Group(1), 1, 20)
			if term, err := s.Group(1).GetUint64([]byte("CurrentTerm")); term != 5 || err != nil {
				t.Fatalf("term is %d, %v", term, err)
			}
			if s.Group(1) != s.Group(1) {
				t.Fatal("the same group has two handles")
			}
			if err := s.Close(); err != nil {
				t.Fatal(err)
			}
		}
	}
}

// TestLogKind_OldFolder: the node file of a build that knew no kinds is bolt's.
func TestLogKind_OldFolder(t *testing.T) {
	dir := t.TempDir()
	copyFile(t, goldenNode, filepath.Join(dir, nodeFileName))
	cfg := testConfig(dir)
	cfg.Log = LogSegments
	s, err := Open(cfg)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = s.Close() }()
	if s.LogKind() != LogBolt {
		t.Fatalf("it opens as %v", s.LogKind())
	}
	checkLogs(t, s.Group(1), 3, 40)
}

// TestIdentity_Golden: version 1 for bolt, so that older builds open it; version
// 2 for segments, so that they refuse it as newer.
func TestIdentity_Golden(t *testing.T) {
	id := identity{boot: 7, cluster: "c", node: "n1", groups: []uint32{1, 9}}
	for kind, want := range map[LogKind]string{
		LogBolt:     "0100000000000000070000000163000000026e310000000200000001000000096ad1bc05",
		LogSegments: "0200000000000000070000000163000000026e310000000200000001000000090268969b77",
	} {
		id.log = kind
		got := hex.EncodeToString(id.seal())
		if got != want {
			t.Errorf("%v is written as %s, should be %s", kind, got, want)
		}
		b, err := hex.DecodeString(want)
		if err != nil {
			t.Fatal(err)
		}
		back, err := decodeIdentity(b)
		if err != nil || back.log != kind || back.node != "n1" || len(back.groups) != 2 {
			t.Errorf("%v is read as %+v, %v", kind, back, err)
		}
		if _, err := disk.Unseal(keyIdentity, b); errors.Is(err, ErrNewerFormat) != (kind == LogSegments) {
			t.Errorf("an older build reads %v: %v", kind, err)
		}
	}
}

// TestStore_RefusesHalfAFolder: neither the node file nor the segments are
// taken for new when the other is there.
func TestStore_RefusesHalfAFolder(t *testing.T) {
	used := t.TempDir()
	s := openKind(t, used, LogSegments)
	storeLogs(t, s.Group(1), 1, 5)
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	bolt := t.TempDir()
	if err := openKind(t, bolt, LogBolt).Close(); err != nil {
		t.Fatal(err)
	}
	for name, damage := range map[string]func(dir string) error{
		"node file lost": func(dir string) error { return os.Remove(filepath.Join(dir, nodeFileName)) },
		"log lost":       func(dir string) error { return os.RemoveAll(filepath.Join(dir, "log")) },
		"node file of another kind": func(dir string) error {
			copyFile(t, filepath.Join(bolt, nodeFileName), filepath.Join(dir, nodeFileName))
			return nil
		},
	} {
		dir := t.TempDir()
		if err := errors.Join(os.CopyFS(dir, os.DirFS(used)), damage(dir)); err != nil {
			t.Fatal(err)
		}
		for _, kind := range kinds {
			cfg := testConfig(dir)
			cfg.Log = kind
			s, err := Open(cfg)
			if err == nil {
				_ = s.Close()
			}
			if !errors.Is(err, ErrMissing) || !strings.Contains(err.Error(), "rejoin as a new member") {
				t.Errorf("%s, %v asked for: Open = %v", name, kind, err)
			}
		}
	}
}

// TestStore_InterruptedBirth: a crash between the node file and the first
// segment leaves a folder that opens.
func TestStore_InterruptedBirth(t *testing.T) {
	dir := t.TempDir()
	cfg := testConfig(dir)
	cfg.Log = LogSegments
	if err := create(cfg, filepath.Join(dir, nodeFileName)); err != nil {
		t.Fatal(err)
	}
	s := openKind(t, dir, LogSegments)
	storeLogs(t, s.Group(1), 1, 3)
}
