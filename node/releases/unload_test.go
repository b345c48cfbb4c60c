package releases_test

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/node/releases"
	"github.com/edgereel/edgereel/storage/blobs"
	"github.com/edgereel/edgereel/testkit/poll"
)

// promote makes a further version of the desk's game live. Its module is at the other node.
func (d *desk) promote(version string) registry.Digest {
	d.t.Helper()
	return d.promoteModule(version, d.put(d.rebuilt(version)))
}

func (d *desk) promoteModule(version string, module registry.Digest) registry.Digest {
	d.t.Helper()
	r := *d.ledger.State().Releases(d.game.ID)[1]
	r.Version, r.Module = version, module
	d.do(registry.Op{ID: version, Person: "ann", Draft: &registry.DraftOp{Release: r}})
	d.do(registry.Op{Person: "ann", Verdict: &registry.Verdict{Game: r.Game, Version: version, Attempt: version, Passed: true, Report: r.Report}})
	for _, to := range []registry.Phase{registry.Approved, registry.Live} {
		d.do(registry.Op{Person: "ben", Move: &registry.Move{Game: r.Game, Version: version, To: to}})
	}
	return r.Module
}

func TestService_LoadsARetiredVersionOnlyWhileItIsUsed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := newDesk(t)
		d.founded()
		must(t, d.service.Close())
		d.absent = true
		lost := d.approved(d.rebuilt("lost"))
		d.move(registry.Live, 0)
		modules := []registry.Digest{lost, d.promote("9.0.1"), d.promote("9.0.2"), d.promote("9.0.3")}
		expectLoaded := func(when, want string) {
			t.Helper()
			poll.Schedule{Limit: 5 * time.Minute, Interval: time.Second}.NoError(t, when, func() error {
				got := ""
				for _, m := range d.service.Status() {
					if i := slices.Index(modules, registry.Digest(m.Digest)); i >= 0 && m.Loaded {
						got += fmt.Sprint(i)
					}
				}
				if got = string(slices.Sorted(slices.Values([]byte(got)))); got != want {
					return fmt.Errorf("the versions %q are loaded, want %q", got, want)
				}
				return nil
			})
		}

		d.open()
		expectLoaded("a new node that cannot get the oldest version", "23")
		poll.Until(t, "a retired version is stored", time.Minute, func() bool { return d.blobs.Has(blobs.Digest(modules[1])) })
		expectLoaded("after storing it", "23")
		if d.service.AwaitGame(t.Context(), modules[1]) == nil || d.service.AwaitGame(t.Context(), lost) != nil {
			t.Fatal("an auditor must get the stored version, and not the lost one")
		}
		for range 10 {
			if <-time.After(time.Minute); !d.loaded(modules[1]) {
				t.Fatal("a version was unloaded while an auditor used it")
			}
		}
		expectLoaded("after the audit", "23")
		d.do(registry.Op{Person: "ben", Move: &registry.Move{Game: d.game.ID, Version: "9.0.3", To: registry.RolledBack}})
		expectLoaded("after a rollback", "12")
	})
}

// A new voter may have failed to fetch a retired version long before a replay asks for it.
func TestService_TriesARetiredVersionAgainForAReplay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := newDesk(t)
		d.founded()
		must(t, d.service.Close())
		d.absent = true
		old := d.approved(d.rebuilt("old"))
		d.move(registry.Live, 0)
		d.promote("9.0.1")
		d.promote("9.0.2")
		d.open()
		<-time.After(100 * time.Second) // the next attempt is then 20 s away
		d.put(d.rebuilt("old"))
		ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
		defer cancel()
		if d.service.AwaitGame(ctx, old) == nil {
			t.Error("the replay does not get a version that a peer has")
		}
	})
}

// silentPeer accepts downloads, and sends nothing.
type silentPeer struct{}

func (silentPeer) Fetch(ctx context.Context, _ string, _ [32]byte, _ int64, _ func(size, offset int64, data []byte) error) error {
	<-ctx.Done()
	return ctx.Err()
}

// The status shows that an old voter's disk is still needed, and fits a response however many files are missing.
func TestService_StatusListsSomeOfTheMissingRetiredVersions(t *testing.T) {
	for _, slow := range []bool{true, false} {
		synctest.Test(t, func(t *testing.T) {
			d := newDesk(t)
			d.founded()
			must(t, d.service.Close())
			d.approved(d.rebuilt("first"))
			d.move(registry.Live, 0)
			for i := range byte(150) {
				d.promoteModule(fmt.Sprint("9.1.", i), registry.Digest{1, i})
			}
			var peer releases.Fetcher = neighbours{"far": d.other}
			if slow {
				peer = silentPeer{}
			}
			s, err := releases.New(t.Context(), releases.Config{
				Node: "n", Host: d.host, Blobs: d.blobs, Registry: d.ledger, Fetch: peer, Peers: func() []string { return []string{"far"} },
				MaxStakeMinor: 100, Metrics: &d.metrics, Logger: slog.New(slog.DiscardHandler), Now: time.Now,
			})
			must(t, err)
			defer func() { must(t, s.Close()) }()
			s.Start(nil)
			<-time.After(5 * time.Second)
			const playable, retired = 2, 100
			if missing := slices.DeleteFunc(s.Status(), func(m releases.Module) bool { return m.Loaded }); len(missing) != playable+retired {
				t.Errorf("the peer is slow: %t, and the status lists %d missing versions", slow, len(missing))
			}
		})
	}
}
