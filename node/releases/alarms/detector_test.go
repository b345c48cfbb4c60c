package alarms

import (
	"encoding/binary"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/edgereel/edgereel/testkit/tier"
	"github.com/edgereel/edgereel/wallet"
)

// table plays one mode in front of a detector.
type table struct {
	*detector
	*rand.Rand
	mode   *watchedMode
	rounds uint64
}

func newTable(seed int, maxRTP float64) *table {
	t := &table{detector: newDetector(1), Rand: rand.New(rand.NewPCG(uint64(seed), 1)), mode: &watchedMode{costX100: 100, maxRTP: maxRTP}}
	t.modes = map[modeKey]*watchedMode{{name: "base"}: t.mode}
	return t
}

// start opens a round. The round's number is also its time.
func (t *table) start(player int, stakeMinor int64) (res wallet.Result) {
	t.rounds++
	res.Round, res.TimeMS, res.Currency = t.rounds, int64(t.rounds), "EUR"
	binary.BigEndian.PutUint64(res.Wallet[:], uint64(player+1))
	t.step(&wallet.Play{PlayRequest: wallet.PlayRequest{Mode: "base", StakeMinor: stakeMinor}}, &res)
	return res
}

func (t *table) play(player int, stakeMinor, winX int64) {
	res := t.start(player, stakeMinor)
	t.step(&wallet.Play{WinMinor: stakeMinor * winX, Closed: true}, &res)
}

func (t *table) alarmed() bool { return t.mode.reason != "" }

func (t *table) win(x int64, probability float64) int64 {
	if t.Float64() < probability {
		return x
	}
	return 0
}

// In the higher-or-lower game, collecting returns 0.96, and looking at the card returns 1.363.
func (t *table) collect() int64 { return t.win(4, 0.24) }
func (t *table) exploit() int64 { return t.win(8, 0.24*120/169) }

// volatile returns 0.96 with a standard deviation of about 34.
func (t *table) volatile() int64 {
	return t.win(2, 0.18) + t.win(20, 0.015) + t.win(500, 0.0004) + t.win(10_000, 0.00001)
}

// The real rate is too small to observe. So the test also lowers the threshold until alarms
// occur, and holds them to the bound for that threshold. Every game returns exactly its limit.
func TestFalseAlarmRate(t *testing.T) {
	tier.CI(t)
	const rounds, players = 500, 2
	for name, round := range map[string]func(*table, int){
		"skilled play": func(g *table, player int) { g.play(player, 100, g.win(8, 0.12)) },
		"volatile, stakes of 1 to 10 million": func(g *table, player int) {
			g.play(player, 1+int64(player%2)*9_999_999, g.volatile())
		},
		"bad rounds are left open": func(g *table, player int) {
			if x := g.collect(); x > 0 {
				g.play(player, 100, x)
			} else {
				g.start(player, 100)
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			// No window restarts within these rounds, so each group has one product per bet.
			const bound, groups = 0.1, 2*players + 1
			runs, alarms := tier.Size(1000, 20_000), 0
			for seed := range runs {
				g := newTable(seed, 0.96)
				g.threshold = math.Log(groups * bets / bound)
				for range rounds {
					round(g, g.IntN(players))
				}
				if g.alarmed() {
					alarms++
				}
			}
			t.Logf("%d alarms in %d runs at a bound of %g", alarms, runs, bound)
			if alarms == 0 || float64(alarms) > bound*float64(runs) {
				t.Error("want some alarms, and no more than the bound")
			}
			g := newTable(0, 0.96)
			for range tier.Size(300_000, 3_000_000) {
				round(g, g.IntN(200))
			}
			if g.alarmed() {
				t.Errorf("a false alarm at the real threshold: %s", g.mode.reason)
			}
		})
	}
}

func TestJackpotsAreNotEvidence(t *testing.T) {
	g := newTable(1, 0.98)
	for range 3 {
		g.play(0, 10_000_000, 10_000)
	}
	if g.alarmed() {
		t.Error(g.mode.reason)
	}
}

func TestDetectsExploiters(t *testing.T) {
	for name, c := range map[string]struct {
		wallets, honestPerRound, historyRounds int
		stakeMinor                             int64
	}{
		"one wallet among 20 times as many honest rounds":              {1, 20, 0, 20},
		"many high-stake wallets among 20 times as many honest rounds": {1000, 20, 0, 50_000},
		"one wallet after 50,000 honest rounds of its own":             {1, 0, 50_000, 20},
	} {
		var needed []int
		for seed := range tier.Small(1, 11) {
			g, rounds := newTable(seed, 0.98), 0
			for range c.historyRounds {
				g.play(0, c.stakeMinor, g.collect())
			}
			for ; !g.alarmed(); rounds++ {
				if rounds > 20_000 || len(g.groups) > maxGroups || len(g.open) > 0 {
					t.Fatalf("%s: no alarm after %d rounds, with %d groups and %d open rounds", name, rounds, len(g.groups), len(g.open))
				}
				for range c.honestPerRound {
					g.play(1000+g.IntN(2*maxGroups), 20, g.collect())
				}
				g.play(g.IntN(c.wallets), c.stakeMinor, g.exploit())
			}
			needed = append(needed, rounds)
		}
		slices.Sort(needed)
		t.Logf("%s: median %d, slowest %d", name, needed[len(needed)/2], slices.Max(needed))
	}
}

func TestRoundsBeforeAClearanceAreIgnored(t *testing.T) {
	g := newTable(1, 0.98)
	g.mode.sinceMS = 1000
	for !g.alarmed() && g.rounds < 2000 {
		g.play(0, 100, 4)
	}
	if g.rounds != 1034 { // each round multiplies the product by 2.54
		t.Errorf("the alarm came after %d rounds: %s", g.rounds, g.mode.reason)
	}
}

func TestWinsCountOnlyWhereTheirCostDid(t *testing.T) {
	g := newTable(1, 0.98)
	var saved []wallet.Result
	for range windowRounds[1] + 1 {
		if res := g.start(0, 100); g.collect() > 0 {
			saved = append(saved, res)
		}
	}
	for _, res := range saved {
		for step := range 4 {
			g.step(&wallet.Play{WinMinor: 100, Closed: step == 3}, &res)
		}
	}
	if g.alarmed() {
		t.Errorf("collecting saved wins at once raised an alarm: %s", g.mode.reason)
	}
}

func BenchmarkRound(b *testing.B) {
	g := newTable(1, 0.98)
	for b.Loop() {
		g.play(g.IntN(1000), 100, g.collect())
	}
}
