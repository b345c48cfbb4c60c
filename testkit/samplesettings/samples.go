// Package samplesettings has one sample of every setting that a shard stores for itself. Each
// path by which settings reach a shard has a test that all samples survive it. The tests of
// package shardsettings fail if the ledger gains an operation or a field without a sample.
package samplesettings

import (
	"slices"
	"testing"

	"github.com/edgereel/edgereel/wallet"
)

// Step builds an operation from the state that it will be applied to.
type Step func(*wallet.Shard) wallet.Op

// Sample is one setting.
type Sample struct {
	Name string
	// Steps create the setting. The last one is the operation that stores it.
	Steps []Step
	// Read returns the setting as a shard has it, in a form that is equal on all shards.
	Read func(*wallet.Shard) any
	// Reconciled is true if settingsync.Reconciler copies the setting from the registry.
	Reconciled bool
	// Local is true if the setting spreads only to shards that are added later.
	Local bool
}

// QuarantinedGame is the game whose module the sample quarantines.
const QuarantinedGame = "trapping"

var (
	meta  = wallet.Meta{Actor: "test", Reason: "a sample"}
	modes = []wallet.Mode{{ID: 1, Name: "base", CostX100: 100, MaxWinX: 10}}
	bets  = []wallet.Bets{{Currency: "EUR", LevelsMinor: []int64{10, 20}, DefaultMinor: 10, MaxRoundCostMinor: 400}}

	stakeLimits = []wallet.StakeLimit{{Operator: "sample", Currency: "EUR", MinStakeMinor: 5, MaxStakeMinor: 50}}
)

// All returns the samples. They need the newest ledger version.
func All() []Sample {
	return []Sample{
		{
			Name: "approval policy", Reconciled: true, Steps: steps(&wallet.RequireTokens{Meta: meta}),
			Read: func(sh *wallet.Shard) any { return sh.RequiresTokens() },
		},
		{Name: "operator", Reconciled: true, Steps: steps(operator()), Read: readOperator},
		{Name: "release", Steps: steps(release("released", 1)), Read: readGame("released")},
		{Name: "halt", Steps: steps(release("halted", 3), halt("halted", 3)), Read: readGame("halted")},
		{Name: "halt of a built-in game", Steps: steps(halt("built-in", 5)), Read: readGame("built-in")},
		{Name: "quarantine", Local: true, Steps: quarantine(), Read: readQuarantined(QuarantinedGame)},
		{Name: "copied quarantine of a built-in game", Local: true, Steps: copiedQuarantine(), Read: readQuarantined("failing")},
		{Name: "block", Steps: steps(block()), Read: readBlocks(wallet.Hash{1})},
		{
			Name: "block of ledger version 5", Read: readBlocks(wallet.Hash{2}),
			Steps: steps(&wallet.Block{Meta: meta, Lookup: wallet.Hash{2}, Key: "k", Person: "ann", Blocked: wallet.BlockedPlay}),
		},
	}
}

func steps(ops ...wallet.Op) (all []Step) {
	for _, op := range ops {
		all = append(all, func(*wallet.Shard) wallet.Op { return op })
	}
	return all
}

func operator() *wallet.Operator {
	return &wallet.Operator{Meta: meta, Operator: "sample", Jurisdiction: "DE", MinCycleMS: 5000, SecondApprover: true, Settings: &wallet.OperatorSettings{
		Revision: 3, ChangedAtMS: 7, FrameOrigins: []string{"https://casino.example"}, TimeZone: "Europe/Berlin", ZoneOffsets: wallet.ZoneOffsets{{FromMinutes: 1, OffsetMinutes: 60}},
		AbandonedAfterMS: 86_400_000, RealityCheckIntervalMS: 60_000,
		Rules: wallet.JurisdictionRules{
			Name: "de", MinCycleMS: 5000, CostLimits: []wallet.CostLimit{{Currency: "EUR", MaxRoundCostMinor: 100, HigherRoundCostMinor: 200}},
			ConfirmIncreases: true, NoFeatureBuy: true, RealityCheckIntervalMS: 30_000, GameSwitchMS: 10_000,
			Presentation: wallet.PresentationRules{NoAutoplay: true, NoTurbo: true, NoLossCelebration: true, ShowNetPosition: true, ShowElapsedTime: true},
		},
		Catalogue:  &wallet.OperatorCatalogue{Bets: bets, Games: []wallet.OfferedGame{{Game: "released", Version: "0.9", Modes: []string{"base"}, Bets: bets, Paused: true}}},
		Currencies: []wallet.OperatorCurrency{{Currency: wallet.Currency{Code: "USDT", Exponent: 8}, MinStakeMinor: 1e7, MaxStakeMinor: 1e10}},

		SeamlessCluster: "sample", SeamlessEpoch: 2, JackpotCluster: "sample", Area: &wallet.OperatorArea{Name: "eu", Shards: []uint32{1, 2}},
		Jackpots: []wallet.JackpotPool{{ID: "gold", Name: "Gold", Currency: "EUR", Games: []string{"released"}, Paused: true, Tiers: []wallet.JackpotTier{
			{Name: "mini", RatePPM: 1000, SeedMinor: 10, OddsMinor: 10_000}, {Name: "grand", RatePPM: 1000, SeedMinor: 100, CapMinor: 10_000},
		}, CapRule: wallet.CapRuleEqualShares, DisplayNames: []string{"Mini", "Grand"}}},
	}}
}

func readOperator(sh *wallet.Shard) any {
	profile, _ := sh.OperatorProfile("sample")
	profile.Meta = wallet.Meta{}
	return *profile.ForShards() // v0.6.0 stored display names too, which no copy gets
}

func build(digest byte) wallet.Build {
	return wallet.Build{Version: "1.0." + string('0'+rune(digest)), Digest: wallet.Hash{digest}, Modes: modes, MeterVersion: 1, FuelPerStep: 1000}
}

func release(game string, digest byte) *wallet.Release {
	return &wallet.Release{
		Meta: meta, Game: game, RegistrySeq: 4, Enabled: true, Live: build(digest), Canary: new(build(digest + 1)), CanaryShareX10000: 500,
		MinStakeMinor: 2, MaxStakeMinor: 200, StakeLimits: stakeLimits,
		Replaced: []wallet.Build{{Version: "0.9", Digest: wallet.Hash{digest, 1}, Modes: modes, MeterVersion: 1, FuelPerStep: 1000}},
	}
}

func halt(game string, digest byte) *wallet.Catalogue {
	return &wallet.Catalogue{
		Meta: meta, Game: game, Version: "1", Digest: wallet.Hash{digest}, Modes: modes, MinStakeMinor: 2, MaxStakeMinor: 200, StakeLimits: stakeLimits,
	}
}

func readGame(game string) func(*wallet.Shard) any {
	return func(sh *wallet.Shard) any {
		release, halted := sh.ReleaseOf(game)
		release.Meta = wallet.Meta{}
		return []any{release, halted, sh.HaltOf(game)}
	}
}

// quarantine makes a module fail in the first step of a round.
func quarantine() []Step {
	game, id := release(QuarantinedGame, 7), wallet.ID{0, 1}
	game.Canary, game.CanaryShareX10000 = nil, 0
	play := wallet.PlayRequest{Wallet: id, Session: 1, Step: 1, Mode: "base", StakeMinor: 10}
	return append(
		steps(game, &wallet.Operator{Meta: meta, Operator: "unlucky"}, &wallet.OpenWallet{Meta: meta, Operator: "unlucky", Currency: "EUR", Wallet: id},
			&wallet.Deposit{Cash: wallet.Cash{Meta: meta, Operator: "unlucky", Wallet: id, TransactionID: "t", AmountMinor: 100, Currency: "EUR"}}),
		func(sh *wallet.Shard) wallet.Op {
			return &wallet.OpenSession{
				Meta: meta, Wallet: id, Key: "s", Game: QuarantinedGame, Session: 1, Epoch: sh.Head().Epoch,
				Commitment: wallet.Hash{9}, Sealed: []byte("seed"), KeyID: "k", Algorithm: 1,
			}
		},
		func(sh *wallet.Shard) wallet.Op {
			evaluation, _, _ := sh.PreparePlay(play) // if it fails, the ledger refuses the incident for the same reason
			return &wallet.Incident{Meta: meta, PlayRequest: play, Basis: evaluation.Basis, Trap: "trap"}
		},
	)
}

func copiedQuarantine() []Step {
	game := halt("failing", 9)
	game.Enabled = true
	return steps(game, &wallet.Quarantine{Meta: meta, Digest: game.Digest})
}

// readQuarantined reports whether the shard has the game, and only a quarantine stops it.
func readQuarantined(game string) func(*wallet.Shard) any {
	return func(sh *wallet.Shard) any {
		release, halted := sh.ReleaseOf(game)
		return !halted && slices.Contains(sh.Quarantined(), release.Live.Digest)
	}
}

func block() *wallet.Block {
	const actions = wallet.BlockedPlay | wallet.BlockedDeposit
	return &wallet.Block{Meta: meta, Lookup: wallet.Hash{1}, Key: "k", Person: "ann", Blocked: actions, Number: 5, Requests: wallet.BlockRequests{9}, Copy: &wallet.BlockRecords{{
		BlockOrigin: wallet.BlockOrigin{Reason: "asked for it", Person: "ann", TimeMS: 7},
		ID:          "self", Blocked: actions, UntilMS: 4_000_000_000_000, SelfExclusion: true, NeedsID: true, Expires: true,
	}}}
}

func readBlocks(player wallet.Hash) func(*wallet.Shard) any {
	return func(sh *wallet.Shard) any {
		blocks, err := sh.PlayerBlock(player)
		blocks.Seq = 0 // each shard has its own sequence
		return []any{blocks, err}
	}
}

// Shard returns a new shard at the newest ledger version that has the given samples.
func Shard(t *testing.T, samples ...Sample) *wallet.Shard {
	t.Helper()
	sh := wallet.New()
	Apply(t, sh, &wallet.Genesis{Cluster: "old", Shard: 1, Epoch: 1}, &wallet.Activate{Version: wallet.Version})
	for _, sample := range samples {
		for _, step := range sample.Steps {
			Apply(t, sh, step(sh))
		}
	}
	return sh
}

// Apply applies operations to a shard, and fails the test if one is refused.
func Apply(t *testing.T, sh *wallet.Shard, ops ...wallet.Op) {
	t.Helper()
	for _, op := range ops {
		entry := wallet.Entry{Version: max(sh.Head().Version, 1), Ops: []wallet.Op{op}}
		out, err := sh.Apply(entry.Encode())
		if err != nil {
			t.Fatal(err)
		}
		if refusal := out.Results[0].Refusal(); refusal != nil {
			t.Fatalf("%s: %v", op.Kind(), refusal)
		}
	}
}
