package clustertime

import (
	"context"
	"errors"
	"log/slog"
	"math"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edgereel/edgereel/internal/wait"
)

const (
	month = 30 * 24 * time.Hour
	sec   = time.Second
	// down is the offset of a voter that does not respond.
	down time.Duration = math.MaxInt64
)

// offsets has the errors of the clocks of the nodes a to d.
type offsets [4]time.Duration

// testNode is node a, 200 ms from the others.
type testNode struct {
	*Clock

	offsets atomic.Pointer[offsets]
	skew    atomic.Int64
}

func start(t *testing.T, first offsets, groups ...[]string) *testNode {
	n := &testNode{}
	n.offsets.Store(&first)
	n.Clock = New(func() time.Time { return time.Now().Add(n.offsets.Load()[0]) })
	go n.Run(t.Context(), Config{
		Node: "a", Groups: func() [][]string { return groups }, Log: slog.New(slog.DiscardHandler),
		Skew: func(skew time.Duration) { n.skew.Store(int64(skew)) },
		Read: func(ctx context.Context, node string) (int64, error) {
			offset := n.offsets.Load()[node[0]-'a']
			if offset == down {
				<-ctx.Done()
			}
			wait.For(ctx, 200*time.Millisecond)
			return time.Now().Add(offset - 100*time.Millisecond).UnixMilli(), ctx.Err()
		},
	})
	return n
}

func (n *testNode) wantError(t *testing.T, want time.Duration) {
	t.Helper()
	if got := time.Until(n.NowOrZero()); !n.Known() || (got-want).Abs() > tolerance {
		t.Errorf("cluster time is off by %s, want %s", got, want)
	}
}

func TestClusterTime(t *testing.T) {
	for name, test := range map[string]struct {
		first, then offsets
		want, skew  time.Duration
	}{
		"right clocks":                {},
		"boots fast":                  {offsets{month}, offsets{month}, 0, month},
		"boots slow and is corrected": {offsets{-month}, offsets{}, 0, 0},
		"another jumps":               {offsets{}, offsets{0, month}, 0, month},
		"two drift":                   {offsets{}, offsets{3 * sec, -3 * sec}, 0, 6 * sec},
		"drifts with a voter down":    {offsets{0, 0, down}, offsets{3 * sec, 0, down}, 0, 3 * sec},
		"both remaining drift":        {offsets{}, offsets{5 * sec, 3 * sec, down}, 3 * sec, 2 * sec},
		"jumps with a voter down":     {offsets{}, offsets{month, 0, down}, 0, month},
		"jumps alone":                 {offsets{}, offsets{month, down, down}, 0, 0},
		"two jump differently":        {offsets{}, offsets{month, 2 * month}, 0, month},
		"a quorum jumps":              {offsets{}, offsets{0, month, month}, month, month},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				n := start(t, test.first, []string{"a", "b", "c"})
				wait.For(t.Context(), 300*time.Millisecond)
				n.wantError(t, 0)
				n.offsets.Store(&test.then)
				n.wantError(t, 0)
				wait.For(t.Context(), time.Minute)
				n.wantError(t, test.want)
				if skew := time.Duration(n.skew.Load()); (skew - test.skew).Abs() > tolerance {
					t.Errorf("the skew is %s, want %s", skew, test.skew)
				}
				if want := test.then[1] != down && test.then[1]-test.want >= month; n.IsWrong("b") != want {
					t.Errorf("IsWrong(b) is not %v", want)
				}
			})
		})
	}
}

func TestClusterTime_UnknownWithoutAQuorum(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := start(t, offsets{month, 0, down, down}, []string{"a", "b", "c"}, []string{"a", "b", "d"})
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		if err := n.Await(ctx); !errors.Is(err, ErrUnknown) || !n.NowOrZero().IsZero() {
			t.Errorf("two clocks that disagree gave %s, %v", n.NowOrZero(), err)
		}
		n.offsets.Store(&offsets{month, 0, down, 0})
		wait.For(t.Context(), 4*Interval)
		n.wantError(t, 0)
	})
}
