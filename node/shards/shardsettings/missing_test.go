package shardsettings_test

import (
	"reflect"
	"slices"
	"testing"

	"github.com/edgereel/edgereel/node/shards/shardsettings"
	"github.com/edgereel/edgereel/testkit/samplesettings"
	"github.com/edgereel/edgereel/wallet"
)

var meta = wallet.Meta{Actor: "test", Reason: "a copy"}

func settingsOf(t *testing.T, sh *wallet.Shard) shardsettings.Settings {
	t.Helper()
	s := shardsettings.Of(sh)
	var err error
	if s.Players, err = sh.PlayerBlocks(); err != nil {
		t.Fatal(err)
	}
	return s
}

// supply applies what a shard lacks, checks that nothing remains, and returns the number of operations.
func supply(t *testing.T, sh *wallet.Shard, want shardsettings.Settings) int {
	t.Helper()
	ops, err := shardsettings.Missing(sh, want, meta)
	if err != nil {
		t.Fatal(err)
	}
	samplesettings.Apply(t, sh, ops...)
	if again, err := shardsettings.Missing(sh, want, meta); len(again) > 0 || err != nil {
		t.Fatalf("the shard still lacks %+v: %v", again, err)
	}
	return len(ops)
}

// A shard that ran v0.6.0 can have them, and an added or restored shard copies its settings.
func TestMissing_CopiesNoDisplayNames(t *testing.T) {
	source, added := settingsOf(t, samplesettings.Shard(t, samplesettings.All()...)), samplesettings.Shard(t)
	supply(t, added, source)
	copied, _ := added.OperatorProfile("sample")
	if before, after := source.Operators["sample"].Jackpots()[0], copied.Jackpots()[0]; before.DisplayNames == nil || after.DisplayNames != nil {
		t.Errorf("%+v was copied as %+v", before, after)
	}
}

func TestMissing_CopiesEverySetting(t *testing.T) {
	for _, sample := range samplesettings.All() {
		source := samplesettings.Shard(t, sample)
		direct := shardsettings.Merge(settingsOf(t, samplesettings.Shard(t)), settingsOf(t, source))
		ops, err := direct.Ops(meta)
		if err != nil {
			t.Fatal(err)
		}
		sent, err := shardsettings.FromOps(ops)
		if err != nil {
			t.Fatal(err)
		}
		for _, want := range []shardsettings.Settings{direct, sent} {
			target := samplesettings.Shard(t)
			if supply(t, target, want); !reflect.DeepEqual(sample.Read(target), sample.Read(source)) {
				t.Errorf("%s: got %+v, want %+v", sample.Name, sample.Read(target), sample.Read(source))
			}
		}
		if n := supply(t, source, direct); n != 0 {
			t.Errorf("%s: the source lacks %d of its own settings", sample.Name, n)
		}
	}
}

func TestMissing_AQuarantineSpreadsOnlyToANewShard(t *testing.T) {
	all := samplesettings.All()
	sample := all[slices.IndexFunc(all, func(s samplesettings.Sample) bool { return s.Local })]
	source, added := samplesettings.Shard(t, sample), samplesettings.Shard(t)
	sibling := samplesettings.Shard(t, samplesettings.Sample{Steps: sample.Steps[:1]})
	merged := shardsettings.Merge(shardsettings.Of(source), shardsettings.Of(sibling))
	for sh, want := range map[*wallet.Shard]bool{source: true, sibling: false, added: true} {
		supply(t, sh, merged.For(shardsettings.Of(sh)))
		if _, halted := sh.ReleaseOf(samplesettings.QuarantinedGame); halted || len(sh.Quarantined()) == 1 != want {
			t.Errorf("halted is %t and the quarantines are %v, want no halt and a quarantine: %t", halted, sh.Quarantined(), want)
		}
	}
}

func TestOps_HaltInPlaceOfAQuarantineBeforeVersion7(t *testing.T) {
	settings := shardsettings.Of(samplesettings.Shard(t, samplesettings.All()...))
	settings.Version = 6
	ops, err := settings.Ops(meta)
	if err != nil {
		t.Fatal(err)
	}
	if sent, err := shardsettings.FromOps(ops); err != nil || len(sent.Quarantined) > 0 || !sent.Games[samplesettings.QuarantinedGame].Halted {
		t.Errorf("got %+v: %v", sent, err)
	}
}

func TestMissing_Releases(t *testing.T) {
	at := func(seq uint64, digest byte, meter uint16, maxStake int64) wallet.Release {
		build := wallet.Build{Version: "1", Digest: wallet.Hash{digest}, Modes: []wallet.Mode{{Name: "base", CostX100: 100}}, MeterVersion: meter}
		return wallet.Release{Game: "g", RegistrySeq: seq, Enabled: true, Live: build, MinStakeMinor: 1, MaxStakeMinor: maxStake}
	}
	for name, c := range map[string]struct {
		want wallet.Release
		ops  int
	}{
		"the same":                           {at(5, 1, 2, 100), 0},
		"newer":                              {at(6, 2, 2, 100), 1},
		"older":                              {at(4, 2, 2, 50), 0},
		"other stakes":                       {at(5, 1, 2, 50), 1},
		"a newer meter":                      {at(5, 1, 3, 100), 1},
		"an older meter":                     {at(5, 1, 1, 50), 0},
		"another build at the same sequence": {at(5, 2, 2, 100), 0},
	} {
		sh := samplesettings.Shard(t)
		samplesettings.Apply(t, sh, new(at(5, 1, 2, 100)))
		if got := supply(t, sh, shardsettings.Settings{Games: map[string]shardsettings.Game{"g": {Release: c.want}}}); got != c.ops {
			t.Errorf("%s: %d operations, want %d", name, got, c.ops)
		}
	}
}

func TestMerge_PrefersTheStricterProfileWithoutRevisions(t *testing.T) {
	a, b := samplesettings.Shard(t), samplesettings.Shard(t)
	samplesettings.Apply(t, a, &wallet.Operator{Operator: "acme", MinCycleMS: 3000})
	samplesettings.Apply(t, b, &wallet.Operator{Operator: "acme", SecondApprover: true})
	supply(t, a, shardsettings.Merge(shardsettings.Of(a), shardsettings.Of(b)))
	if got, _ := a.OperatorProfile("acme"); got.MinCycleMS != 3000 || !got.SecondApprover {
		t.Errorf("got %+v", got)
	}
}

// Each case gives one state to the wallet and the other to its player, in both orders.
func TestWalletBlocks(t *testing.T) {
	const play, excluded = wallet.BlockedPlay, wallet.BlockedPlay | wallet.BlockedDeposit
	freeze := wallet.BlockRecord{ID: "aml", Blocked: play | wallet.BlockedWithdraw, NeedsID: true}
	exclusion := wallet.BlockRecord{ID: "self", Blocked: excluded, NeedsID: true, SelfExclusion: true}
	with := func(number uint64, records ...wallet.BlockRecord) wallet.BlockState {
		return wallet.BlockState{Number: number, Records: records}
	}
	for name, c := range map[string]struct {
		older, newer wallet.BlockState
		want         wallet.Blocked
	}{
		"a first block":                {with(0), with(5, freeze), freeze.Blocked},
		"an unblock":                   {with(5, freeze), with(6), 0},
		"a lost self-exclusion":        {with(5, exclusion), with(6), excluded},
		"a block of version 5":         {with(4), wallet.BlockState{Number: 5, Blocked: play}, play},
		"an unblock of version 5":      {wallet.BlockState{Number: 5, Blocked: play}, with(6), 0},
		"a block after an old version": {wallet.BlockState{Number: 5, Blocked: play}, with(6, freeze), freeze.Blocked},
	} {
		for _, states := range [][2]wallet.BlockState{{c.older, c.newer}, {c.newer, c.older}} {
			sh, id := samplesettings.Shard(t), wallet.ID{1}
			samplesettings.Apply(t, sh, &wallet.Operator{Operator: "acme"})
			set := func(blocks wallet.BlockState) {
				supply(t, sh, shardsettings.Settings{Wallets: map[wallet.ID]shardsettings.Wallet{id: {BlockState: blocks, Operator: "acme", Currency: "EUR"}}})
			}
			set(states[0])
			own, _ := sh.WalletBlock(id)
			set(shardsettings.WalletBlocks(own, states[1]))
			set(c.older) // a late copy changes nothing
			if got, exists := sh.View(id); !exists || got.Blocked != c.want {
				t.Errorf("%s: the wallet had %+v, and now refuses %d, want %d", name, states[0], got.Blocked, c.want)
			}
		}
	}
}
