package blobs_test

import (
	"bytes"
	"errors"
	"os"
	"testing"

	"github.com/edgereel/edgereel/storage/blobs"
)

func TestStore_LargeBlobs(t *testing.T) {
	dir, space := t.TempDir(), false
	var syncErr error
	s := open(t, dir, func(cfg *blobs.Config) {
		cfg.HasSpace, cfg.Sync = func(int64) bool { return space }, func(*os.File) error { return syncErr }
	})
	const size = blobs.LargeBytes + 10
	data, d := blob(size, 1)
	send := func(from, to, wantNext int64, want error) {
		t.Helper()
		_, _, err := s.Append(d, size, from, data[from:to])
		if next, _ := s.Next(d); !errors.Is(err, want) || next != wantNext {
			t.Fatalf("bytes %d to %d: next %d, %v; want %d, %v", from, to, next, err, wantNext, want)
		}
	}
	send(0, 10, 0, blobs.ErrNoSpace)
	if err := s.Put(d, size, bytes.NewReader(data)); !errors.Is(err, blobs.ErrNoSpace) || len(files(t, dir)) > 0 {
		t.Fatalf("put without space: %v, files %q", err, files(t, dir))
	}
	small, smallDigest := blob(100, 2)
	must(t, s.Put(smallDigest, 100, bytes.NewReader(small)))

	// A failed sync discards the upload, but a full disk only pauses it.
	space, syncErr = true, errors.New("the disk failed")
	send(0, 10, 10, nil)
	send(10, size-1, 0, syncErr)
	send(0, 10, 10, nil)
	space, syncErr = false, nil
	send(10, size, 10, blobs.ErrNoSpace)
	space = true
	send(10, size, size, nil)
	must(t, s.Verify(d))
}
