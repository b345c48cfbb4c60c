package blobs

import (
	"context"
	"fmt"
	"io"

	"github.com/edgereel/edgereel/storage"
)

// LargeBytes is the size from which a blob needs Config.HasSpace. Such a blob is also synced
// in steps of this size, because one huge sync would stall other writers on the same disk.
const LargeBytes = 32 << 20

// crossesStep reports whether a write reaches a multiple of LargeBytes.
func crossesStep(offset int64, length int) bool {
	return offset/LargeBytes != (offset+int64(length))/LargeBytes
}

// checkSpace returns ErrNoSpace if the rest of a large blob does not fit. It checks again at
// each step, because other writers use the same disk.
func (s *Store) checkSpace(size, offset int64, length int) error {
	due := size >= LargeBytes && (offset == 0 || crossesStep(offset, length))
	if due && s.cfg.HasSpace != nil && !s.cfg.HasSpace(size-offset) {
		return fmt.Errorf("%w for %d more bytes in %s", ErrNoSpace, size-offset, s.cfg.Dir)
	}
	return nil
}

// stepWriter writes a blob of size bytes from the offset next on.
type stepWriter struct {
	store      *Store
	file       storage.File
	size, next int64
	// syncFailed means that earlier writes may be lost, whatever a later sync reports.
	syncFailed bool
}

func (w *stepWriter) Write(b []byte) (int, error) {
	if err := w.store.checkSpace(w.size, w.next, len(b)); err != nil {
		return 0, err
	}
	n, err := w.file.WriteAt(b, w.next)
	if err == nil && crossesStep(w.next, n) {
		err = w.file.Sync()
		w.syncFailed = err != nil
	}
	w.next += int64(n)
	return n, err
}

// copyUntilDone is like io.Copy, but stops when ctx is done.
func copyUntilDone(ctx context.Context, w io.Writer, r io.Reader) error {
	for ctx.Err() == nil {
		if n, err := io.Copy(w, io.LimitReader(r, LargeBytes)); err != nil || n < LargeBytes {
			return err
		}
	}
	return context.Cause(ctx)
}
