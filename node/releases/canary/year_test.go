package canary_test

import (
	"runtime"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/edgereel/edgereel/node/releases/canary"
	"github.com/edgereel/edgereel/testkit/tier"
)

// yearRounds is what a player who plays all year opens, one round each six seconds.
const yearRounds = 365 * 24 * 600

// Healthy releases, each watched for a year with 50 to 20,000 players at once: at most one in
// 10,000 is taken back.
func TestWatch_Year(t *testing.T) { watchYears(t, tier.Small(8, 100), 0) }

func TestLong_WatchYear(t *testing.T) {
	tier.Long(t)
	watchYears(t, tier.Soak(1000, 10_000), tier.Soak(1, 5)) // at most four deviations above 1 in 10,000
}

func watchYears(t *testing.T, releases, most int) {
	t.Helper()
	var alarms, next atomic.Int64
	games := []game{lines(1), volatile}
	laws := []*canary.Law{games[0].law(t), games[1].law(t)}
	players := []uint64{50, 400, 3000, 20_000}
	var all sync.WaitGroup
	for range runtime.GOMAXPROCS(0) {
		all.Go(func() {
			for seed := uint64(next.Add(1) - 1); seed < uint64(releases); seed = uint64(next.Add(1) - 1) {
				k, online := seed%2, players[seed/2%4]
				if at := alarmed(games[k], canary.NewWatch(module, map[string]*canary.Law{"base": laws[k]}, 0), seed, online*yearRounds); at != 0 {
					t.Logf("release %d with %d players is taken back after %d rounds", seed, online, at)
					alarms.Add(1)
				}
			}
		})
	}
	all.Wait()
	if n := alarms.Load(); n > int64(most) {
		t.Errorf("%d of %d healthy releases are taken back", n, releases)
	}
}

// GUARANTEES.md says within how many rounds a game is found that returns a point too much.
func TestWatch_OnePointTooMuch(t *testing.T) {
	const within, runs = 6_000_000, 40
	healthy := lines(1)
	l := healthy.law(t)
	var generous game // every win comes a little more often
	for _, p := range healthy {
		generous = append(generous, prize{p.x100, p.p * (l.Mean + 0.01) / l.Mean})
	}
	found := 0
	for seed := range uint64(runs) {
		if alarmed(generous, canary.NewWatch(module, map[string]*canary.Law{"base": l}, 0), seed, within) != 0 {
			found++
		}
	}
	t.Logf("of %d games that return %.4f in place of %.4f, %d are found within %d rounds; %d are reckoned", runs, generous.law(t).Mean, l.Mean, found, within,
		l.RoundsToSee(generous.law(t), canary.DefaultAlpha, 0.9))
	if found < runs*9/10 {
		t.Errorf("%d of %d are found within %d rounds", found, runs, within)
	}
}
