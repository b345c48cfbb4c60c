package wait_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/edgereel/edgereel/internal/wait"
)

func TestPeriodicWorkWakesOnATickWithinItsPeriod(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for range 200 {
			for _, period := range []time.Duration{wait.Tick / 2, wait.Tick, 200 * time.Millisecond, time.Second} {
				for _, pause := range []time.Duration{wait.UntilNext(period), time.Until(wait.LastTickWithin(period))} {
					if pause <= 0 || pause > period || time.Now().Add(pause).UnixNano()%int64(min(period, wait.Tick)) != 0 {
						t.Fatalf("a pause of %s for a period of %s", pause, period)
					}
				}
			}
			wait.For(t.Context(), 7*time.Millisecond)
		}
	})
}
