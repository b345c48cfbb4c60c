package journal

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"testing"
)

// The golden files were written by version 1 and must stay readable.
// EDGEREEL_WRITE_GOLDEN=1 rewrites them, which only a new version may do,
// under a new name.
const (
	goldenSegment = "testdata/segment-v1.seg"
	goldenTail    = "testdata/tail-v1.bin"
)

func TestGolden_Version1(t *testing.T) {
	if os.Getenv("EDGEREEL_WRITE_GOLDEN") == "1" {
		writeGolden(t)
	}
	jdir := t.TempDir()
	want, err := os.ReadFile(goldenSegment)
	if err := errors.Join(err, os.WriteFile(filepath.Join(jdir, segmentName(1)), want, 0o600)); err != nil {
		t.Fatal(err)
	}
	j := openJournalTest(t, jdir)
	checkJournal(t, j, testSegment)
	tail, err := os.ReadFile(goldenTail)
	if err != nil {
		t.Fatal(err)
	}
	if err := j.InstallTail(tail); err != nil {
		t.Fatal(err)
	}
	checkJournal(t, j, testSegment+3)

	// Writing the same records gives the same bytes: replicas compare digests.
	fresh := openJournalTest(t, t.TempDir())
	appendAll(t, fresh, 1, testSegment+3)
	got, err := os.ReadFile(fresh.path(1))
	if err != nil {
		t.Fatal(err)
	}
	again, err := fresh.Tail()
	if err != nil || !bytes.Equal(got, want) || !bytes.Equal(again, tail) {
		t.Fatalf("the same records are written otherwise than by version 1 (%v)", err)
	}
}

func writeGolden(t *testing.T) {
	t.Helper()
	j := openJournalTest(t, t.TempDir())
	appendAll(t, j, 1, testSegment+3)
	tail, err := j.Tail()
	if err == nil {
		err = os.WriteFile(goldenTail, tail, 0o644)
	}
	if err != nil {
		t.Fatal(err)
	}
	_ = os.Remove(goldenSegment)
	b, err := os.ReadFile(j.path(1))
	if err == nil {
		err = os.WriteFile(goldenSegment, b, 0o644)
	}
	if err != nil {
		t.Fatal(err)
	}
}
