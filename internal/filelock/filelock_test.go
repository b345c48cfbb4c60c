//go:build unix

package filelock

import (
	"errors"
	"os"
	"testing"
)

func TestConflicts(t *testing.T) {
	dir := t.TempDir()
	a, errA := os.Open(dir)
	b, errB := os.Open(dir)
	if err := errors.Join(errA, errB); err != nil {
		t.Fatal(err)
	}
	defer b.Close()
	for i, step := range []struct{ got, want error }{
		{TryShared(a), nil},
		{TryShared(b), nil},
		{Unlock(b), nil},
		{Try(b), ErrLocked},
		{Lock(a), nil},
		{TryShared(b), ErrLocked},
		{a.Close(), nil},
		{Try(b), nil},
	} {
		if !errors.Is(step.got, step.want) {
			t.Errorf("step %d: got %v, want %v", i, step.got, step.want)
		}
	}
}
