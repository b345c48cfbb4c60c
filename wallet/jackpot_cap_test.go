package wallet_test

import (
	"bytes"
	"math"
	"sort"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/wallet"
)

var grandPot = wallet.PotID{Operator: operator, Pool: "gold", Currency: "EUR", Tier: "grand"}

func cappedPool() wallet.JackpotPool {
	pool := goldPool()
	pool.CapRule = wallet.CapRuleShard
	return pool
}

// cappedWorld is like jackpotWorld, with cap rule 2 and a second such wallet.
func cappedWorld(t tb) (w *world, first, second wallet.ID) {
	w, first = jackpotWorld(t)
	w.must(&wallet.Activate{Version: 9})
	w.setPools(cappedPool())
	second = w.open(2, 10_000)
	w.session(second, "k", "lines")
	return w, first, second
}

// needing returns a round that adds 1 to the grand pot, and wins it from the given amount.
func (w *world) needing(id wallet.ID, step uint64, dropsAtMinor int64) *wallet.Play {
	op := w.drawn(spin(id, 1, step, 100), outcome{win: 30}, miss)
	op.Jackpot.Capped = wallet.CappedDraw{Tier: grand, DropsAtMinor: dropsAtMinor}
	return op
}

func reads(othersMinor, spentMinor int64, wins uint64) *wallet.ReadPots {
	return &wallet.ReadPots{Pots: []wallet.KnownPot{{Pot: grandPot, Reading: wallet.PotReading{OthersMinor: othersMinor, SpentMinor: spentMinor, Wins: wins}}}}
}

func (w *world) decides(op wallet.Op, potMinor int64, waits bool) {
	w.t.Helper()
	if res := w.one(op); res.Effect != wallet.Applied || res.PotMinor != potMinor || res.Jackpot.Pending != waits || res.RoundOpen != waits {
		w.t.Fatalf("got %+v, want a pot of %d and a waiting claim: %t", res, potMinor, waits)
	}
	w.s = restored(w.t, w.s)
}

func TestJackpot_TheShardDecidesACappedTier(t *testing.T) {
	w, first, second := cappedWorld(t)
	w.decides(w.needing(first, 1, 1001), 1000, false)
	w.must(reads(500, 0, 0), reads(499, 0, 0)) // the second is outdated
	w.decides(w.needing(first, 2, 1502), 1501, false)

	// Two rounds are evaluated on the same state. The first claim empties the pot for the second.
	late := w.needing(second, 1, 1002)
	w.decides(w.needing(first, 3, 1502), 1502, true)
	w.decides(late, 1001, false)

	pay := w.award(600)
	declined := &wallet.PayJackpot{Wallet: first, Claim: pay.Claim, Reading: wallet.PotReading{OthersMinor: 600}}
	w.refused(wallet.NotApplied, wallet.CodeInvalid, declined)
	pay.Reading, pay.Number = wallet.PotReading{OthersMinor: 600, SpentMinor: 101, Wins: 1}, 2
	w.refused(wallet.NotApplied, wallet.CodeInvalid, pay)
	pay.Reading.SpentMinor = 100
	w.decides(pay, 1502, false)
	w.decides(w.needing(first, 4, 1002), 1002, true) // 600 + 4 - 100 - 502

	declined.Claim, declined.Reading = w.award(0).Claim, wallet.PotReading{OthersMinor: 600, SpentMinor: 603, Wins: 3}
	w.decides(declined, 1001, false)

	// A round of 100 counts a full pot as 2 below its cap, where it has all of the tier's values.
	w.must(reads(1e9, 603, 3))
	w.decides(w.needing(first, 5, 12_998), 12_998, true)
	w.must(&wallet.NewEpoch{Cluster: "c2", Epoch: 2})
	if known := restored(t, w.s).CappedPots(); len(known) != 1 || known[0] != (wallet.KnownPot{Pot: grandPot}) {
		t.Errorf("after a restore, the shard knows %+v", known)
	}
}

func TestJackpot_CapRuleRefusals(t *testing.T) {
	w, id := jackpotWorld(t)
	profile := &wallet.Operator{Operator: operator, Settings: &wallet.OperatorSettings{Revision: 5, Jackpots: []wallet.JackpotPool{cappedPool()}}}
	w.refused(wallet.NotAppliedRetryable, wallet.CodeUnsupportedVersion, profile)
	w.refused(wallet.NotAppliedRetryable, wallet.CodeUnsupportedVersion, reads(1, 0, 0))
	w.refused(wallet.NotApplied, wallet.CodeInvalid, w.needing(id, 1, 1000))
	w.must(profile.WithPools(func(p *wallet.JackpotPool) { p.CapRule = 0 }), &wallet.Activate{Version: 9})
	w.setPools(cappedPool())
	for _, op := range []wallet.Op{
		w.drawn(spin(id, 1, 1, 100), outcome{}, grand), w.needing(id, 1, 999), w.needing(id, 1, 13_000),
		reads(-1, 0, 0), reads(math.MaxInt64, 0, 0), &wallet.ReadPots{}, &wallet.ReadPots{Pots: make([]wallet.KnownPot, 1)},
	} {
		w.refused(wallet.NotApplied, wallet.CodeInvalid, op)
	}
	profile.Settings.Revision = 9
	for want, spoil := range map[string]func(*wallet.JackpotPool){
		"cap rule 4":    func(p *wallet.JackpotPool) { p.CapRule = 4 },
		"cap rule 2":    func(p *wallet.JackpotPool) { p.Tiers = p.Tiers[:1] },
		"do not match":  func(p *wallet.JackpotPool) { p.DisplayNames = []string{"a"} },
		"64 characters": func(p *wallet.JackpotPool) { p.DisplayNames = []string{"", strings.Repeat("雷", 65)} },
	} {
		profile.Settings.Jackpots[0] = cappedPool()
		spoil(&profile.Settings.Jackpots[0])
		if res := w.refused(wallet.NotApplied, wallet.CodeInvalid, profile); !strings.Contains(res.Detail, want) {
			t.Errorf("got %q, want %q", res.Detail, want)
		}
	}
	named := cappedPool()
	named.DisplayNames = []string{"", strings.Repeat("ก", 64)}
	w.setPools(named)
}

// The winning values of a tier are the first of its range, so a search counts them.
func TestJackpot_ChanceIsGrowthOverTheDistanceToTheCap(t *testing.T) {
	expectGrowthOverDistance(t, wallet.CapRuleShard)
	expectGrowthOverDistance(t, wallet.CapRuleEqualShares)
}

func expectGrowthOverDistance(t *testing.T, rule uint8) {
	for _, tier := range []wallet.JackpotTier{
		{RatePPM: 5000, SeedMinor: 2500, CapMinor: 5000}, {RatePPM: 1_000_000, SeedMinor: 1, CapMinor: 101}, {RatePPM: 2500, SeedMinor: 1e9, CapMinor: 1e10},
	} {
		pool := &wallet.JackpotPool{CapRule: rule, Tiers: []wallet.JackpotTier{tier}}
		if pool.MaxCostMinor() < tier.MeanOddsMinor() {
			t.Errorf("%+v counts only %d of a round's cost", tier, pool.MaxCostMinor())
		}
		for _, costMinor := range []int64{1, 37, tier.MeanOddsMinor()} {
			highestMinor := pool.HighestPotMinor(tier, costMinor)
			if rule == wallet.CapRuleEqualShares {
				highestMinor-- // the highest pot wins all of the tier's values
			}
			for _, potMinor := range []int64{tier.SeedMinor, (tier.SeedMinor + highestMinor) / 2, highestMinor} {
				halves := sort.Search(math.MaxInt64, func(half int) bool {
					draw := pool.DrawAt(2*uint64(half), costMinor)
					return draw.Hit(potMinor) == 0
				})
				got, want := float64(halves)/math.MaxInt64, float64(costMinor)*float64(tier.RatePPM)/1e6/float64(tier.CapMinor-potMinor)
				if math.Abs(got/want-1) > 1e-6 {
					t.Errorf("%+v at %d: a cost of %d has the chance %g, want %g", tier, potMinor, costMinor, got, want)
				}
			}
		}
	}
}

func equalSharesPool() wallet.JackpotPool {
	pool := goldPool()
	pool.CapRule = wallet.CapRuleEqualShares
	return pool
}

func TestJackpot_CapRule3NeedsVersion10(t *testing.T) {
	w, id, _ := cappedWorld(t)
	profile := &wallet.Operator{Operator: operator, Settings: &wallet.OperatorSettings{Revision: 50, Jackpots: []wallet.JackpotPool{equalSharesPool()}}}
	w.refused(wallet.NotAppliedRetryable, wallet.CodeUnsupportedVersion, profile)
	w.must(reads(1e9, 0, 0), &wallet.Activate{Version: 10})
	w.refused(wallet.NotApplied, wallet.CodeInvalid, w.needing(id, 1, 13_000)) // the activation changes no rule
	w.setPools(equalSharesPool())
	w.refused(wallet.NotApplied, wallet.CodeInvalid, w.needing(id, 1, 13_001))
	w.decides(w.needing(id, 1, 12_999), 12_999, true)
	if known := w.s.CappedPots(); len(known) != 1 || known[0].Reading.OthersMinor != 1e9 {
		t.Errorf("after the switch, the shard knows %+v", known)
	}
}

// Without its last tag, a verifier of v0.6.0 would decode the step, and accuse the cluster.
func TestJackpot_ADrawOfCapRule3HasItsOwnTag(t *testing.T) {
	later, earlier := wallet.EncodeOp(samplesV10()[1]), wallet.EncodeOp(samplesV9()[1])
	tag := later[len(later)-1]
	for _, forged := range [][]byte{later[:len(later)-1], append(earlier, tag)} {
		if _, err := wallet.DecodeOp(forged); err == nil {
			t.Errorf("%x was decoded", forged)
		}
	}
}

// samplesV10 are operations with the parts that version 10 added.
func samplesV10() []wallet.Op {
	ops := samplesV9()
	profile, play := ops[0].(*wallet.Operator), ops[1].(*wallet.Play)
	pool := &profile.Settings.Jackpots[0]
	pool.CapRule = wallet.CapRuleEqualShares
	play.Jackpot.Terms = pool.Terms()
	profile.Settings.Area = &wallet.OperatorArea{Name: "eu", Shards: []uint32{1, 2, 300}}
	return []wallet.Op{profile, play}
}

func TestGolden_V10(t *testing.T) {
	goldenOps(t, "v10", samplesV10())
	for _, op := range samplesV10() {
		if got := wallet.VersionOf(op); got != 10 {
			t.Errorf("%s needs version %d", op.Kind(), got)
		}
	}
}

// The snapshot has a reading and a waiting claim.
func TestGolden_V9(t *testing.T) {
	goldenOps(t, "v9", samplesV9())
	w, id, _ := cappedWorld(t)
	w.must(reads(500, 7, 1))
	w.must(w.needing(id, 1, 1200))
	for name, now := range map[string][]byte{"result_capped": w.records[len(w.records)-1].Result, "snapshot": restored(t, w.s).Snapshot()} {
		if !bytes.Equal(golden(t, "v9", name, now), now) {
			t.Errorf("the encoding of %s has changed", name)
		}
	}
}
