package logtest

import (
	"errors"
	"os"
	"testing"
)

// CopyDir copies a directory to a new temporary one.
func CopyDir(t testing.TB, dir string) string {
	t.Helper()
	to := t.TempDir()
	if err := os.CopyFS(to, os.DirFS(dir)); err != nil {
		t.Fatal(err)
	}
	return to
}

// DamageAt changes one bit of a closed file. A negative offset counts from the end.
func DamageAt(t *testing.T, path string, at int) {
	t.Helper()
	b, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	if at < 0 {
		at += len(b)
	}
	b[at] ^= 1
	Replace(t, path, b)
}

// Replace overwrites a file, even if it is read-only.
func Replace(t testing.TB, path string, b []byte) {
	t.Helper()
	if err := errors.Join(os.Chmod(path, 0o600), os.WriteFile(path, b, 0o600)); err != nil { //nolint:gosec // a test's own file
		t.Fatal(err)
	}
}
