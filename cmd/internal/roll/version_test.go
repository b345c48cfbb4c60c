package roll

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/internal/stamp"
	"github.com/edgereel/edgereel/testkit/released"
)

func TestRelease_FollowsTheLatestOne(t *testing.T) {
	if !precedes(released.Latest().Version, stamp.Release) {
		t.Errorf("the source has version %s, so an upgrade from %s would not install it", stamp.Release, released.Latest())
	}
}

func TestMayGoTo_InventedVersions(t *testing.T) {
	for _, c := range []struct {
		from, to                  string
		fromSource, held, allowed bool
	}{
		{from: "1.0.0", to: stamp.Release, allowed: true},
		{from: "1.0.0", to: "0.5.0", allowed: true},
		{from: "1.0.0", to: "1.1.0", allowed: true},
		{from: "0.5.0-dev", to: stamp.Release, allowed: true},
		{from: "1.0.0", to: "0.4.0"},
		{from: "1.1.0", to: "1.0.0"},
		{from: "0.6.0", fromSource: true, to: "0.7.0", allowed: true},
		{from: "0.6.0", fromSource: true, to: "1.0.0", held: true, allowed: true},
		{from: "0.6.0", fromSource: true, to: "1.0.0"},
		{from: "0.6.0", fromSource: true, to: "0.5.0"},
		{from: "1.0.0", fromSource: true, to: "0.6.0"},
		{from: "1.0.0", fromSource: true, to: "1.1.0", allowed: true},
	} {
		status := &edgereelv1.StatusResponse{Version: c.from, VersionFromSource: c.fromSource, Held: c.held, Shards: []*edgereelv1.ShardStatus{{}}}
		if err := (nodes{{StatusResponse: status}}).mayGoTo(c.to); (err == nil) != c.allowed {
			t.Errorf("%+v: %v", c, err)
		}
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
