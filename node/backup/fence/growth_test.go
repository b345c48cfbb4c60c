package fence

import (
	"context"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edgereel/edgereel/node/backup"
)

func TestGrowth_NoTakeoverIsAdvisedWhileTheBackupGrows(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var index atomic.Uint64
		var outage atomic.Bool
		f, _ := voter(t, Config{Ends: func(ctx context.Context) ([]backup.End, error) {
			if outage.Load() {
				return unreachable(ctx)
			}
			return []backup.End{{Group: 1, Index: 9 + index.Load()}}, nil
		}}, nil, leading(lacks))
		wantAfter := func(d time.Duration, takeover bool) {
			t.Helper()
			advance(d)
			if text := f.Refusal(1).Error(); strings.Contains(text, "--as takeover") != takeover || !strings.Contains(text, "runs elsewhere") {
				t.Error(text)
			}
		}
		wantAfter(time.Minute, true)
		index.Add(1)
		wantAfter(10*time.Second, false)
		wantAfter(2*time.Minute, false)
		outage.Store(true)
		wantAfter(growthLasts, false)
		outage.Store(false)
		wantAfter(10*time.Second, true)
	})
}
