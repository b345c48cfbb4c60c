package roll

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/edgereel/edgereel/internal/stamp"
	"github.com/edgereel/edgereel/testkit/released"
)

func TestRelease_FollowsTheLatestOne(t *testing.T) {
	if !precedes(released.Latest().Version, stamp.Release) {
		t.Errorf("the source has version %s, so an upgrade from %s would not install it", stamp.Release, released.Latest())
	}
}

func TestCheck_PrecedesEveryRestart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for _, to := range []string{earlier, later} {
			c, failing := newFake(to), map[string]error{"c": errors.New("no route")}
			c.Check = func(_ context.Context, node string) error { return failing[node] }
			for _, run := range []func(context.Context) ([]string, error){c.Order, c.Run} {
				if _, err := run(t.Context()); err == nil || !strings.Contains(err.Error(), "c (no route)") || len(c.restarted) > 0 {
					t.Errorf("on the way to %s, %q were restarted: %v", to, c.restarted, err)
				}
			}
			clear(failing)
			if _, err := c.Run(t.Context()); err != nil {
				t.Error(err)
			}
		}
	})
}
