package releases

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"log/slog"
	"os"
	"testing"

	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/storage/blobs"
)

type noMetrics struct{}

func (noMetrics) Modules(int, int) {}
func (noMetrics) ModuleDamaged()   {}

// A restarted node reads every stored table, which must not keep its other games waiting.
func TestInstaller_LargeTablesDelayNoOtherGame(t *testing.T) {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	store, err := blobs.Open(blobs.Config{Dir: t.TempDir()})
	must(err)
	defer func() { must(store.Close()) }()
	var modules []registry.Digest
	for i := range byte(10) {
		digest := sha256.Sum256([]byte{i})
		must(store.Put(digest, 1, bytes.NewReader([]byte{i})))
		f, err := store.Open(digest)
		must(err)
		must(f.Close())
		must(os.Truncate(f.Name(), blobs.LargeBytes))
		modules = append(modules, digest)
	}
	small := registry.Digest{1}
	in := newInstaller(&Service{fetching: map[blobs.Digest]chan struct{}{}, failures: map[blobs.Digest]int{}, cfg: Config{
		Blobs: store, Metrics: noMetrics{}, Logger: slog.New(slog.DiscardHandler), Peers: func() []string { return nil },
		Hold: func(*registry.State) registry.Hold { return registry.Hold{Modules: append(modules, small)} },
	}})
	// The installs end at once, but count as running until their results are taken.
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	defer in.wg.Wait()
	state := registry.NewMachine().State()
	in.begin(ctx, state)
	if _, started := in.busy[blobs.Digest(small)]; !started {
		t.Errorf("the small game waits for %d tables", len(in.busy))
	}

	for _, c := range []struct {
		phase    registry.Phase
		failures int
		loading  bool
	}{{registry.Retired, 0, false}, {registry.Live, 0, true}, {registry.Live, 2, false}} {
		release := &registry.Release{Game: "big", Version: "1.0.0", Phase: c.phase, Module: modules[0], ModuleBytes: blobs.LargeBytes}
		snapshot, err := json.Marshal(map[string]any{"version": 1, "games": []registry.Game{{ID: "big", Releases: []*registry.Release{release}}}})
		must(err)
		state, err = registry.Restore(snapshot)
		must(err)
		in.failures[blobs.Digest(modules[0])] = c.failures
		if in.begin(ctx, state); in.Loading() != c.loading {
			t.Errorf("%+v: Loading is %t", c, in.Loading())
		}
	}
}

// A new node can take minutes for each front end, and a game may be released meanwhile.
func TestInstaller_FrontEndsDelayNoGame(t *testing.T) {
	store, err := blobs.Open(blobs.Config{Dir: t.TempDir()})
	if err != nil {
		t.Fatal(err)
	}
	var hold registry.Hold
	game := registry.Game{ID: "rich"}
	for i := range byte(10) {
		zip := registry.Digest{1, i}
		hold.Blobs = append(hold.Blobs, zip)
		game.Releases = append(game.Releases, &registry.Release{Game: game.ID, Version: fmt.Sprint("1.0.", i), Phase: registry.Retired, FrontEnd: zip})
	}
	snapshot, err := json.Marshal(map[string]any{"version": 1, "seq": 1, "games": []registry.Game{game}})
	if err != nil {
		t.Fatal(err)
	}
	state, err := registry.Restore(snapshot)
	if err != nil {
		t.Fatal(err)
	}
	in := newInstaller(&Service{fetching: map[blobs.Digest]chan struct{}{}, failures: map[blobs.Digest]int{}, cfg: Config{
		Blobs: store, Metrics: noMetrics{}, Logger: slog.New(slog.DiscardHandler), Peers: func() []string { return nil },
		Hold: func(*registry.State) registry.Hold { return hold },
	}})
	defer in.wg.Wait()
	in.begin(t.Context(), state)
	module := registry.Digest{2}
	hold.Modules = append(hold.Modules, module)
	in.begin(t.Context(), state)
	if _, started := in.busy[blobs.Digest(module)]; !started || len(in.busy) != installers+1 {
		t.Errorf("%d installs are running, and the game has started: %t", len(in.busy), started)
	}
}
