package router_test

import (
	"context"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/node/router"
)

func TestCall_RetryWaitsForADistantQuorum(t *testing.T) {
	slow := func(ctx context.Context) (*edgereelv1.ForwardedReply, error) {
		if !wait.For(ctx, 1200*time.Millisecond) {
			return silent(ctx)
		}
		return answered(ctx)
	}
	for quorum, attempts := range map[time.Duration]int{210 * time.Millisecond: 3, 600 * time.Millisecond: 2} {
		synctest.Test(t, func(t *testing.T) {
			m, rtts := &mesh{turns: []turn{slow, slow, answered}}, map[string]time.Duration{"b": time.Millisecond, "c": quorum}
			r := router.New(router.Config{
				Node: "a", Slots: newRouter(t, m, nil).Slots(), Mesh: m, Logger: slog.New(slog.DiscardHandler),
				RTT: func(node string) (time.Duration, bool) { return rtts[node], node != "a" },
			})
			r.Attach(1, nil, &replica{leader: "b"})
			if _, err := deposit(t.Context(), r); err != nil || len(m.asked) != attempts {
				t.Errorf("a quorum at %s: got %v after %d attempts, want %d", quorum, err, len(m.asked), attempts)
			}
		})
	}
}
