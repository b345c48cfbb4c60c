package gamesite

import (
	"net/http"
	"os"
	"testing"
	"testing/synctest"
	"time"
)

// slowBrowser takes a fixed time for each write.
type slowBrowser struct {
	http.ResponseWriter

	perWrite time.Duration
	deadline time.Time
}

func (b *slowBrowser) SetWriteDeadline(t time.Time) error {
	b.deadline = t
	return nil
}

func (b *slowBrowser) Write(p []byte) (int, error) {
	if now := <-time.After(b.perWrite); now.After(b.deadline) {
		return 0, os.ErrDeadlineExceeded
	}
	return len(p), nil
}

func TestDownload_NeedsOnlyAMinimumRate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		browser, piece := &slowBrowser{perWrite: time.Second}, make([]byte, 2*minBytesPerSecond)
		d := newDownload(browser)
		for i := range 3600 {
			if _, err := d.Write(piece); err != nil {
				t.Fatalf("a steady download failed after %d s: %v", i, err)
			}
		}
		browser.perWrite = time.Minute
		for range downloadTimeout/time.Minute + 1 {
			if _, err := d.Write(piece); err != nil {
				return
			}
		}
		t.Error("a client that reads almost nothing keeps its download")
	})
}
