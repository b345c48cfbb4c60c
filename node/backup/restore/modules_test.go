package restore

import (
	"errors"
	"testing"

	"github.com/edgereel/edgereel/node/backup"
	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/storage/objectstore"
	"github.com/edgereel/edgereel/wallet"
)

// A release went live while the registry's backup was waiting for its table.
func TestFindBlobs_ARestoreBeforeAReleaseNeedsNoModule(t *testing.T) {
	build := wallet.Build{Version: "1", Digest: wallet.Hash{1}, MeterVersion: 1, FuelPerStep: 1, Modes: []wallet.Mode{{Name: "base", CostX100: 100, MaxWinX: 10}}}
	before := shardWith(t, wallet.Version)
	after := shardWith(t, wallet.Version, &wallet.Release{Game: "slots", RegistrySeq: 1, Enabled: true, Live: build, MinStakeMinor: 1, MaxStakeMinor: 100})
	empty := &backup.Reader{Series: backup.Series{Store: objectstore.Dir{Root: t.TempDir()}, Cluster: "old", ID: "series"}}
	for s, want := range map[*shard]error{before: nil, after: ErrMissingModule} {
		r := testRun()
		r.registry, r.newest, r.shards, s.newest = registry.NewMachine(), &source{Reader: empty}, []*shard{s}, after.state.Shard
		if err := r.findBlobs(t.Context()); !errors.Is(err, want) {
			t.Errorf("got %v, want %v", err, want)
		}
	}
}
