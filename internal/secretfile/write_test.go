package secretfile

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
)

const secret = "a private key"

func must(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

func onDisk(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	must(t, err)
	return string(text)
}

// readsCold reads as a process does that has just started.
func readsCold(t *testing.T, path, want string) {
	t.Helper()
	unwrapped.Clear()
	if got, err := Read(path); err != nil || string(got) != want {
		t.Fatalf("%s gives %q, %v; want %q", path, got, err, want)
	}
}

func failsCold(t *testing.T, path, want string) {
	t.Helper()
	unwrapped.Clear()
	if _, err := Read(path); err == nil || !strings.Contains(err.Error(), want) || errors.Is(err, fs.ErrNotExist) {
		t.Fatalf("%s gives %v; want %q, and not to pass for missing", path, err, want)
	}
}

func TestAFolderMovesWithItsIdentityOrAwayFromIt(t *testing.T) {
	for _, identity := range []string{"node/" + IdentityFile, filepath.Join(t.TempDir(), "id")} {
		t.Chdir(t.TempDir())
		must(t, os.MkdirAll("node/data/trust", 0o700), os.Mkdir("far", 0o700),
			WriteWrapped("node/key", []byte("old"), identity),
			Write("node/key", []byte(secret), "node/key"),
			Write("node/data/trust/key", []byte(secret), "node/key"),
			os.Rename("node", "far/away"), os.Symlink("far/away/data/trust", "link"))
		for _, path := range []string{"far/away/key", "far/away/data/trust/key", "link/key"} {
			readsCold(t, path, secret)
			if strings.Contains(onDisk(t, path), secret) {
				t.Errorf("%s is plain", path)
			}
		}
	}
}

func TestLikeAPlainOrMissingFileIsPlain(t *testing.T) {
	t.Chdir(t.TempDir())
	must(t, os.WriteFile("plain", nil, 0o644))
	for _, like := range []string{"plain", "missing", ""} {
		must(t, Write("key", []byte(secret), like))
		readsCold(t, "key", onDisk(t, "key"))
	}
}

func TestWhatDoesNotUnwrapIsNeitherReadNorReplaced(t *testing.T) {
	edit := func(from, to string) error {
		return os.WriteFile("key", []byte(strings.Replace(onDisk(t, "key"), from, to, 1)), 0o600)
	}
	for _, c := range []struct {
		harm func() error
		want string
	}{
		{func() error { return os.Remove("id") }, "put it back"},
		{func() error { return os.Rename("id2", "id") }, "another identity"},
		{func() error { return os.Truncate("id", 100) }, "no age identity"},
		{func() error { return os.Chmod("id", 0o644) }, "chmod 600"},
		{func() error { return os.Truncate("key", 100) }, "corrupt"},
		{func() error { return edit(`"ciphertext": "`, `"ciphertext": "AAAA`) }, "corrupt"},
		{func() error { return edit(`"data_key": "`, `"data_key": "AAAA`) }, "corrupt"},
		{func() error { return edit(`"age"`, `"other"`) }, "corrupt"},
		{func() error { return edit(": 1,", ": 2,") }, "newer program"},
	} {
		t.Chdir(t.TempDir())
		must(t, WriteWrapped("key", []byte(secret), "id"), WriteWrapped("key2", nil, "id2"), c.harm())
		failsCold(t, "key", c.want)
		before := onDisk(t, "key")
		if err := Write("key", []byte("new"), "key"); err == nil || onDisk(t, "key") != before {
			t.Errorf("%s: it was replaced: %v", c.want, err)
		}
	}
}

func TestWritersAtOnceAgreeOnOneIdentity(t *testing.T) {
	t.Chdir(t.TempDir())
	names := strings.Fields("a b c d e f g h")
	errs := make([]error, len(names))
	var writers sync.WaitGroup
	for i, name := range names {
		writers.Go(func() { errs[i] = WriteWrapped(name, []byte(name), "id") })
	}
	writers.Wait()
	must(t, errs...)
	for _, name := range names {
		readsCold(t, name, name)
	}
	if left, _ := os.ReadDir("."); len(left) != len(names)+1 {
		t.Errorf("the folder holds %v", left)
	}
}
