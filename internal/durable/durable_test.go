package durable

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"
)

// A folder that is there may have been made by a process that was killed before it synced
// the name: that is done again, as for a new one.
func TestMakeDirs_SyncsNames(t *testing.T) {
	top := t.TempDir()
	dir := filepath.Join(top, "a", "b")
	for _, want := range [][]string{{filepath.Dir(top), top, filepath.Join(top, "a")}, {filepath.Join(top, "a")}} {
		var synced []string
		err := makeDirs(dir, func(folder string) error {
			synced = append(synced, folder)
			return nil
		})
		if err != nil || !slices.Equal(synced, want) {
			t.Errorf("synced %v, want %v, %v", synced, want, err)
		}
	}
	broken := errors.New("disk is broken")
	if err := makeDirs(dir, func(string) error { return broken }); !errors.Is(err, broken) {
		t.Errorf("a sync that fails: %v", err)
	}
}

// A file takes another's place when its bytes are durable, and WriteFile returns when its
// name is, too. Where a sync fails nothing else is left.
func TestWriteFile_SyncsBytesAndName(t *testing.T) {
	broken := errors.New("disk is broken")
	for fails := range 3 { // 0: none
		dir := t.TempDir()
		path := filepath.Join(dir, "key")
		if err := os.WriteFile(path, []byte("old"), 0o600); err != nil {
			t.Fatal(err)
		}
		var seen []string
		err := write(path, 0o600, content([]byte("new")), os.Rename, func(f *os.File) error {
			info, err := f.Stat()
			if err != nil {
				return err
			}
			now, err := os.ReadFile(path)
			if seen = append(seen, string(now)); info.IsDir() != (len(seen) == 2) {
				t.Errorf("sync %d is of %s", len(seen), f.Name())
			}
			if len(seen) == fails {
				return broken
			}
			return err
		})
		if want := []string{"old", "new"}; fails == 0 && (err != nil || !slices.Equal(seen, want)) || fails > 0 && !errors.Is(err, broken) {
			t.Errorf("sync %d fails: %v, %v", fails, seen, err)
		}
		if left, _ := os.ReadDir(dir); len(left) != 1 {
			t.Errorf("sync %d fails: left are %v", fails, left)
		}
	}
}
