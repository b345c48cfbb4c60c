package memfs

import (
	"errors"
	"os"
	"testing"
)

func TestRename_FailsWithoutItsSource(t *testing.T) {
	m := New()
	if _, err := m.Open("draft", true); err != nil {
		t.Fatal(err)
	}
	if err := m.Rename("draft", "final"); err != nil {
		t.Fatal(err)
	}
	if err := m.Rename("draft", "final"); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("the second rename returned %v", err)
	}
}
