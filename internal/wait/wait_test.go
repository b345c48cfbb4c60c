package wait

import (
	"context"
	"testing"
	"testing/synctest"
	"time"
)

func TestFor(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), 3*time.Second)
		defer cancel()
		for _, step := range []struct {
			asked, took time.Duration
			lasts       bool
		}{{0, 0, true}, {2 * time.Second, 2 * time.Second, true}, {2 * time.Second, time.Second, false}, {0, 0, false}} {
			began := time.Now()
			if lasts := For(ctx, step.asked); lasts != step.lasts || time.Since(began) != step.took {
				t.Errorf("%t after %s, want %+v", lasts, time.Since(began), step)
			}
		}
	})
}

func TestAtMost_EndsAtTheEarlierDeadline(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		parent, cancel := context.WithTimeout(t.Context(), 3*time.Second)
		defer cancel()
		for _, want := range []time.Duration{2 * time.Second, time.Second} {
			began := time.Now()
			ctx, release := AtMost(parent, 2*time.Second)
			<-ctx.Done()
			release()
			if took := time.Since(began); took != want {
				t.Errorf("ended after %s, want %s", took, want)
			}
		}
	})
}
