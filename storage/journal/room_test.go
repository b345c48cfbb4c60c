package journal

import (
	"errors"
	"testing"
)

func TestJournal_InstallAsksForDiskSpace(t *testing.T) {
	peer := openJournalTest(t, t.TempDir())
	appendAll(t, peer, 1, testSegment+1)
	ref, errFull := peer.Sealed()[0], errors.New("the disk is full")
	freeBytes, dir := ref.Bytes-1, t.TempDir()
	cfg := journalConfig(dir)
	cfg.Room = func(sizeBytes int64) error {
		if sizeBytes > freeBytes {
			return errFull
		}
		return nil
	}
	j, err := Open(cfg)
	if err != nil {
		t.Fatal(err)
	}
	defer j.Close()
	install := func() error {
		r, err := peer.OpenSegment(ref)
		if err != nil {
			t.Fatal(err)
		}
		defer r.Close()
		return j.InstallSegment(ref, r)
	}
	if err := install(); !errors.Is(err, errFull) || len(filesOf(t, dir, "staged/*")) != 0 {
		t.Fatalf("on a full disk: error %v, files %v", err, filesOf(t, dir, "staged/*"))
	}
	freeBytes++
	if err := install(); err != nil || len(filesOf(t, dir, "staged/*")) != 1 {
		t.Errorf("retry with enough space: error %v, files %v", err, filesOf(t, dir, "staged/*"))
	}
}
