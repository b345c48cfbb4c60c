package cli

import (
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

func TestInWindow(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		// run sends 200 parts of 100 ms to a cluster that serves so many of them at once.
		run := func(capacity int) (took time.Duration, longQueues int64) {
			var inFlight, long atomic.Int64
			serving, began := make(chan struct{}, capacity), time.Now()
			if err := inWindow(t.Context(), make([]int, 200), func(int) error {
				if inFlight.Add(1) > 10 {
					long.Add(1)
				}
				serving <- struct{}{}
				<-time.After(100 * time.Millisecond)
				<-serving
				inFlight.Add(-1)
				return nil
			}); err != nil {
				t.Error(err)
			}
			return time.Since(began), long.Load()
		}
		if took, _ := run(100); took > 1500*time.Millisecond {
			t.Errorf("a distant cluster takes %v", took)
		}
		if took, long := run(1); took != 20*time.Second || long != 0 {
			t.Errorf("a busy cluster takes %v, and %d parts met a long queue", took, long)
		}
		refused, sent := errors.New("refused"), 0
		if err := inWindow(t.Context(), make([]int, 5), func(int) error { sent++; return refused }); !errors.Is(err, refused) || sent != 1 {
			t.Errorf("got %v after %d parts", err, sent)
		}
	})
}
