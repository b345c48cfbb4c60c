package catalog

import (
	"testing"

	"github.com/edgereel/edgereel/testkit/samplesettings"
	"github.com/edgereel/edgereel/wallet"
)

// A pin has no fallback, so its brand cannot play until an administrator notices the quarantine.
func TestShardTallies_ShowsTheQuarantineOfAPinnedRelease(t *testing.T) {
	modes := []wallet.Mode{{Name: "base", CostX100: 100, MaxWinX: 10}}
	old := wallet.Build{Version: "1", Digest: wallet.Hash{1}, Modes: modes, MeterVersion: 1, FuelPerStep: 1000}
	live := old
	live.Version, live.Digest = "2", wallet.Hash{2}
	sh := samplesettings.Shard(t)
	samplesettings.Apply(t, sh,
		&wallet.Release{Game: "lines", RegistrySeq: 1, Enabled: true, Live: live, Replaced: []wallet.Build{old}, MinStakeMinor: 1, MaxStakeMinor: 10},
		&wallet.Quarantine{Meta: wallet.Meta{Actor: "a", Reason: "incident"}, Digest: old.Digest})
	for i, version := range []string{"", old.Version, live.Version} {
		samplesettings.Apply(t, sh, &wallet.Operator{Operator: "acme", Settings: &wallet.OperatorSettings{
			Revision: uint64(i + 1), Catalogue: &wallet.OperatorCatalogue{Games: []wallet.OfferedGame{{Game: "lines", Version: version}}},
		}})
		b, _ := sh.BuildsOf("lines")
		if got := shardTallies(sh, &b).GetRelease().GetQuarantined(); got != (version == old.Version) {
			t.Errorf("with the pin %q, quarantined is %t", version, got)
		}
	}
}
