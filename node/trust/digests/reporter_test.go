package digests

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

func TestReporter_MeasuresDailyAndOutlastsAnOutage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		path, began, recorded := filepath.Join(t.TempDir(), "edgereel"), time.Now(), make(chan string, 10)
		r := NewReporter(Config{
			Binary: path, Settings: "old", Now: time.Now, Log: slog.New(slog.DiscardHandler),
			Record: func(_ context.Context, m *edgereelv1.NodeDigests) error {
				if time.Since(began) < 30*time.Hour {
					return errors.New("no quorum")
				}
				recorded <- fmt.Sprintf("%s %.8q %s %s", m.GetOccasion(), m.GetBinary(), m.GetSettings(), time.UnixMilli(m.GetMeasuredAtMs()).Sub(began))
				return nil
			},
		})
		go r.Run(t.Context())
		synctest.Wait()
		if err := os.WriteFile(path, []byte("abc"), 0o600); err != nil {
			t.Fatal(err)
		}
		for _, settings := range []string{"old", "new"} {
			r.Reloaded(settings)
			synctest.Wait()
		}
		for _, want := range []string{`start "" old 0s`, `reload "ba7816bf" new 0s`, `daily "ba7816bf" new 24h0m0s`, `daily "ba7816bf" new 48h0m0s`} {
			if got := <-recorded; got != want {
				t.Errorf("recorded %s, want %s", got, want)
			}
		}
	})
}
