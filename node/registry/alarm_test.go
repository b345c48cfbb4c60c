package registry_test

import (
	"slices"
	"testing"

	"github.com/edgereel/edgereel/node/registry"
)

func raise(kind registry.AlarmKind, suspend bool, sinceMS int64) registry.Op {
	return registry.Op{RaiseAlarm: &registry.RaiseAlarm{Game: "reels", Version: "1.1.0", Mode: "base", Kind: kind, Suspend: suspend, SinceMS: sinceMS}}
}

func clearAlarm(mode string) registry.Op {
	return registry.Op{ClearAlarm: &registry.ClearAlarm{Game: "reels", Version: "1.1.0", Mode: mode}}
}

func TestAlarm_Lifecycle(t *testing.T) {
	d := newDesk()
	expectSuspended := func(want bool) {
		t.Helper()
		state, err := registry.Restore(snapshot(t, d.state))
		check(t, err)
		if state.Suspended("reels", digest(1), "base") != want || state.Suspended("reels", digest(1), "buy") || state.Suspended("reels", digest(2), "base") {
			t.Fatalf("want suspended = %t for one mode of one version: %+v", want, state.Release("reels", "1.1.0").Alarms)
		}
	}
	d.rules = 3
	d.must(t, "root", addKey("acme", 1))
	d.approved(t, 1)
	d.approved(t, 2)
	d.must(t, "ben", move("reels", 1, registry.Live))
	d.refused(t, registry.Watcher, raise(registry.Deviates, false, 0), registry.CodeInvalid)
	d.rules = 4
	d.refused(t, "ben", clearAlarm("base"), registry.CodeWrongState)
	d.refused(t, "ben", clearAlarm("other"), registry.CodeInvalid)
	for _, op := range []registry.Op{raise(registry.Deviates, false, 0), raise(registry.Overpays, false, 0), raise(registry.Overpays, true, 0)} {
		expectSuspended(false)
		d.must(t, registry.Watcher, op)
		d.refused(t, registry.Watcher, op, registry.CodeStale)
	}
	d.refused(t, registry.Watcher, raise(registry.Overpays, false, 0), registry.CodeStale)
	d.must(t, "ben", move("reels", 2, registry.Live))
	d.must(t, "ben", move("reels", 2, registry.RolledBack))
	expectSuspended(true)

	d.must(t, "ben", clearAlarm("base"))
	d.refused(t, registry.Watcher, raise(registry.Overpays, true, 0), registry.CodeStale)
	d.refused(t, registry.Watcher, raise(registry.Deviates, false, 0), registry.CodeStale)
	expectSuspended(false)
	d.must(t, registry.Watcher, raise(registry.Overpays, true, d.state.AtMS()))
	expectSuspended(true)

	var actions []string
	for e := range d.state.Events(0) {
		if e.About == "reels@1.1.0 mode=base" {
			actions = append(actions, e.Action)
		}
	}
	if !slices.Equal(actions, []string{"rtp alarm raised", "rtp alarm raised", "mode suspended", "rtp alarm cleared", "mode suspended"}) {
		t.Errorf("the audit log has %q", actions)
	}
}
