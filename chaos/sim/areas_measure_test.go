package sim

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/node/trust/provision"
	"github.com/edgereel/edgereel/testkit/tier"
	"github.com/edgereel/edgereel/transport/simnet/continents"
)

// timings collects durations by name.
type timings struct {
	mu   sync.Mutex
	took map[string][]time.Duration
}

func (m *timings) add(name string, began time.Time) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.took[name] = append(m.took[name], time.Since(began))
}

// report logs and forgets the durations. Each of the given names must have some.
func (m *timings) report(t *testing.T, phase string, names ...string) {
	t.Helper()
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, name := range names {
		took := m.took[name]
		if slices.Sort(took); len(took) == 0 {
			t.Fatalf("%s: nothing was measured for %s", phase, name)
		}
		t.Logf("%s, %s: %d calls, p50 %d ms, p99 %d ms", phase, name, len(took), took[len(took)/2].Milliseconds(), took[len(took)*99/100].Milliseconds())
	}
	clear(m.took)
}

// startPlayers seats players in the first region of each area, each with their own client. They take
// a step after about every pause, and none of their calls may fail.
func (w *areaWorld) startPlayers(perArea int, pause time.Duration, m *timings) (lobbies []lobby) {
	for i, area := range continents.Areas {
		home := continents.Regions[i]
		l := w.lobby(brandIn(area), w.connect(home))
		w.must(l.visit("first"))
		lobbies = append(lobbies, l)
	}
	w.await("every leader is at home", func() error {
		for shard := range w.shards() {
			if !w.members[int(shard-1)%len(w.members)].Node.Group(shard).Leads() {
				return fmt.Errorf("that of shard %d is not", shard)
			}
		}
		return nil
	})
	var seated sync.WaitGroup
	for i, l := range lobbies {
		for k := range perArea {
			rng := rand.New(rand.NewPCG(w.cfg.Seed, uint64(3*k+i)))
			seated.Go(func() {
				own, name := l, fmt.Sprint("player-", k)
				wait.For(w.ctx, time.Duration(k)*100*time.Millisecond)
				own.players = w.connect(continents.Regions[i])
				began := time.Now()
				_, session, err := own.seat(name, continents.Regions[i])
				if err != nil {
					w.t.Error(err)
					return
				}
				m.add("first spin", began)
				w.running.Go(func() { w.keepPlaying(session, continents.Areas[i], pause, rng, m) })
			})
		}
	}
	seated.Wait()
	return lobbies
}

func (w *areaWorld) keepPlaying(session *client.Session, area string, pause time.Duration, rng *rand.Rand, m *timings) {
	for wait.For(w.ctx, (pause/2 + time.Duration(rng.Int64N(int64(pause)))).Truncate(5*time.Millisecond)) {
		began := time.Now()
		if err := nextStep(w.ctx, session); err != nil && w.ctx.Err() == nil {
			w.t.Errorf("a step in %s: %v", area, err)
		}
		m.add("spin", began)
		m.add(area, began)
	}
}

func withNineVoters(t *testing.T, seed uint64, test func(*areaWorld, *timings)) {
	t.Helper()
	inBubble(t, func(t *testing.T) {
		withWorld(t, ClusterConfig{Areas: 3, Seed: seed, Shards: provision.DefaultShards(9)}, func(w *areaWorld) {
			test(w, &timings{took: map[string][]time.Duration{}})
		})
	})
}

func TestLong_AreasLatency(t *testing.T) {
	tier.Long(t)
	for seed := range uint64(3) {
		t.Run(fmt.Sprint("seed ", seed+1), func(t *testing.T) {
			withNineVoters(t, seed+1, func(w *areaWorld, m *timings) {
				wait.For(w.ctx, 70*time.Second) // a voter that has sent a shard home keeps it for a minute next time
				lobbies := w.startPlayers(30, 1200*time.Millisecond, m)
				m.report(w.t, "arriving", "first spin")
				for k := range 10 {
					for _, l := range lobbies {
						player := fmt.Sprint("leaver-", k)
						_, _, err := l.seat(player, "")
						w.must(err)
						began := time.Now()
						w.must(l.exclude(player))
						m.add("block", began)
					}
				}
				m.report(w.t, "healthy", "spin", "block")
				w.network.Down(w.members[0].Name)
				wait.For(w.ctx, 4*time.Second)
				m.report(w.t, "eu-west goes silent", "eu", "us", "ap")
				wait.For(w.ctx, 5*time.Second)
				m.report(w.t, "under the elected leaders", "eu", "us", "ap")
				wait.For(w.ctx, 11*time.Second)
				m.report(w.t, "while the leaders move", "eu", "us", "ap")
				wait.For(w.ctx, 5*time.Second)
				m.report(w.t, "afterwards", "eu", "us", "ap")
			})
		})
	}
}

func TestLong_AreasCutOffForTenMinutes(t *testing.T) {
	tier.Long(t)
	for name, cut := range map[string][]int{"one area": {2}, "all areas": {0, 1, 2}} {
		t.Run(name, func(t *testing.T) {
			withNineVoters(t, 1, func(w *areaWorld, m *timings) {
				lobbies := w.startPlayers(3, 3*time.Second, m)
				w.cutOff(true, cut...)
				m.report(w.t, "healthy", "first spin")
				for end, k := time.Now().Add(10*time.Minute), 0; time.Now().Before(end); k++ {
					w.must(lobbies[k%3].visit(fmt.Sprint("visitor-", k)))
					wait.For(w.ctx, 5*time.Second)
				}
				m.report(w.t, "cut off", "eu", "us", "ap")
				w.cutOff(false, cut...)
				w.await("a brand is created", func() error { return createBrand(lobbies[2], "late", "ap") })
			})
		})
	}
}
