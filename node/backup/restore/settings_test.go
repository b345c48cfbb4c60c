package restore

import (
	"reflect"
	"testing"

	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/node/backup"
	"github.com/edgereel/edgereel/node/trust/provision"
	"github.com/edgereel/edgereel/testkit/samplesettings"
	"github.com/edgereel/edgereel/wallet"
)

// The first shard is restored to a time before it got the setting. The backups of the second
// shard and of an added one end before that.
func TestCarry_EverySettingSurvives(t *testing.T) {
	for _, sample := range samplesettings.All() {
		r, newest := testRun(), samplesettings.Shard(t, sample)
		before := samplesettings.Sample{Steps: sample.Steps[:len(sample.Steps)-1]}
		for _, sh := range []*wallet.Shard{samplesettings.Shard(t, before), samplesettings.Shard(t, before), samplesettings.Shard(t)} {
			r.shards = append(r.shards, &shard{state: &consensus.Offline{Shard: sh}, newest: sh})
		}
		r.shards[0].newest, r.shards[0].Undone = newest, 1
		blocks, err := r.newestBlocks(t.Context())
		if err == nil {
			err = r.startEpoch(t.Context(), blocks)
		}
		if err != nil {
			t.Fatalf("%s: %v", sample.Name, err)
		}
		for i, s := range r.shards {
			if err := r.carryPlayerBlocks(s, blocks.players); err != nil {
				t.Fatalf("%s: %v", sample.Name, err)
			}
			got, want := sample.Read(s.state.Shard), sample.Read(newest)
			if spreads := !sample.Local || i != 1; reflect.DeepEqual(got, want) != spreads {
				t.Errorf("%s: shard %d has %+v, and the newest state %+v", sample.Name, i, got, want)
			}
		}
	}
}

func TestFit_KeepsTheSlotsOfTheBackup(t *testing.T) {
	for settings, want := range map[string]int{"slots_per_shard: 10": 10, "cluster: old": 0} {
		job := &Job{newest: &source{Reader: &backup.Reader{Keys: backup.Keys{Settings: []byte(settings)}}}}
		plan, err := job.Fit(provision.Plan{Shards: 12, SlotsPerShard: 7, Voters: func(int) []string { return nil }})
		if err != nil || plan.SlotsPerShard != want {
			t.Errorf("%q: the plan has %d slots per shard: %v", settings, plan.SlotsPerShard, err)
		}
	}
}

// The shard goes back to a time before the upgrade, the currency and the player's wallet in it.
func TestStartEpoch_KeepsAWalletInALaterCurrency(t *testing.T) {
	bitcoin := wallet.OperatorCurrency{Currency: wallet.Currency{Code: "BTC", Exponent: 8}, MinStakeMinor: 1, MaxStakeMinor: 1}
	r, s, id := testRun(), shardWith(t, 6), wallet.ID{1}
	s.newest = shardWith(t, wallet.Version,
		&wallet.Operator{Operator: "acme", Settings: &wallet.OperatorSettings{Revision: 1, Currencies: []wallet.OperatorCurrency{bitcoin}}},
		&wallet.Claim{Operator: "acme", Currency: "BTC", Lookup: wallet.Hash{1}, Wallet: id}).state.Shard
	r.shards, s.Undone = []*shard{s}, 3
	if err := r.startEpoch(t.Context(), &newestBlocks{epoch: 1, version: wallet.Version}); err != nil {
		t.Fatal(err)
	}
	samplesettings.Apply(t, s.state.Shard, &wallet.OpenWallet{Operator: "acme", Currency: "BTC", Wallet: id})
	claimed, _ := s.state.Shard.Claimed(wallet.Hash{1})
	if v, _ := s.state.Shard.View(claimed); v.Currency != bitcoin.Currency {
		t.Errorf("the player's wallet is %+v", v)
	}
}
