package sim_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edgereel/edgereel/audit/load"
	"github.com/edgereel/edgereel/chaos/sim"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/transport/simnet"
	"github.com/edgereel/edgereel/transport/simnet/continents"
)

const (
	euWest, usEast, apSouth = 0, 1, 2
	// playerCycle is the mean time between the starts of a player's steps.
	playerCycle = 1200 * time.Millisecond
	// playerTick aligns the steps, because each instant of virtual time costs a pass over all timers.
	playerTick = 5 * time.Millisecond
)

// world is three nodes with default settings and 12 shards on the profile continents. Players are
// in their wallet's home region. Up to perClient share a client, whose links have no loss.
type world struct {
	*sim.Cluster
	t         *testing.T
	ctx       context.Context
	seed      uint64
	perClient int
	players   sync.WaitGroup
	paused    atomic.Bool
	rounds    atomic.Int64

	mu      sync.Mutex
	clients []*client.Client
	took    [3][]time.Duration
}

func onContinents(t *testing.T, seed uint64, test func(*world)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		defer func() { <-time.After(sim.Settle) }()
		c, err := sim.NewCluster(t.Context(), sim.ClusterConfig{
			Dir: t.TempDir(), Seed: seed, Shards: 12, SegmentRecords: 4096, Between: continents.Path(usEast, apSouth),
			Raft: config.Raft{DiskTimeoutMS: 20_000}, // selects the product's defaults instead of the simulation's
		})
		noError(t, err)
		ctx, cancel := context.WithCancel(t.Context())
		w := &world{Cluster: c, t: t, ctx: ctx, seed: seed, perClient: 100}
		defer func() {
			cancel()
			w.players.Wait()
			for _, c := range w.clients {
				_ = c.Close()
			}
			noError(t, c.Close())
		}()
		w.setLoss(continents.Loss)
		poll.Schedule{Limit: time.Minute, Interval: 100 * time.Millisecond}.Until(w.t, "every leader is at home", func() bool {
			return !slices.ContainsFunc([]uint32{1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12}, func(s uint32) bool { return c.Leader(s) != int(s-1)%3 })
		})
		test(w)
	})
}

func (w *world) setLoss(loss float64) {
	for a, from := range w.Members() {
		for b, to := range w.Members()[:a] {
			path := continents.Path(a, b)
			path.Loss = loss
			w.Network().SetLink(from.Name, to.Name, path)
		}
	}
}

// offer adds the players for that many steps a second. They begin when all have a session.
func (w *world) offer(stepsPerSecond int) {
	w.paused.Store(true)
	defer w.paused.Store(false)
	var seated sync.WaitGroup
	for left := stepsPerSecond * int(playerCycle.Milliseconds()) / 3000; left > 0; left -= w.perClient {
		for region := range w.Members() {
			seated.Go(func() { w.seat(region, left, min(left, w.perClient)) })
		}
		<-time.After(time.Duration(w.perClient) * 4 * time.Millisecond)
	}
	if seated.Wait(); w.t.Failed() {
		w.t.FailNow()
	}
}

func (w *world) seat(region, batch, players int) {
	host, home := fmt.Sprint("players-", region, "-", batch), continents.Regions[region]
	for other, m := range w.Members() {
		w.Network().SetLink(host, m.Name, simnet.Path{Delay: continents.RTT(region, other)/2 + time.Millisecond})
	}
	c, err := w.Client(w.ctx, host, home, client.Config{})
	if err != nil {
		w.t.Error(err)
		return
	}
	w.mu.Lock()
	w.clients = append(w.clients, c)
	w.mu.Unlock()
	seats, err := load.OpenSeats(w.ctx, c, w.OperatorToken(), players, load.OpenConfig{
		Currency: "EUR", HomeRegions: []string{home}, AmountMinor: 1e7, TTLSeconds: 86400, Name: host, Concurrency: players,
	})
	if err != nil {
		w.t.Error(err)
	}
	var seated sync.WaitGroup
	for i, seat := range seats {
		seated.Go(func() {
			s, err := c.Player(seat.Token, seat.Wallet).Sit(w.ctx, "comet-spins", "luck")
			if err != nil {
				w.t.Error(err)
				return
			}
			w.players.Go(func() { w.play(s, region, rand.New(rand.NewPCG(w.seed, uint64(3*(batch-i)+region)))) })
		})
	}
	seated.Wait()
}

func (w *world) play(s *client.Session, region int, rng *rand.Rand) {
	for next := time.Now().Add(time.Duration(rng.Int64N(int64(playerCycle)))); wait.For(w.ctx, time.Until(next.Truncate(playerTick))); {
		began := time.Now()
		next = began.Add(playerCycle/2 + time.Duration(rng.Int64N(int64(playerCycle))))
		if w.paused.Load() {
			continue
		}
		for w.step(s) != nil {
			if !wait.For(w.ctx, time.Second) {
				return
			}
		}
		if s.OpenRound() == nil {
			w.rounds.Add(1)
		}
		w.mu.Lock()
		w.took[region] = append(w.took[region], time.Since(began))
		w.mu.Unlock()
	}
}

func (w *world) step(s *client.Session) (err error) {
	switch {
	case s.Pending():
		_, err = s.Settle(w.ctx)
	case s.OpenRound() != nil:
		_, err = s.Play(w.ctx, client.Bet{Action: 1})
	default:
		_, err = s.Play(w.ctx, client.Bet{Mode: "base", StakeMinor: 100})
	}
	return err
}

// interval describes the steps that ended during some time. p99 is that of the worst region.
type interval struct {
	stepsPerSecond float64
	p99            time.Duration
	elections      uint64
}

func (w *world) measureFor(name string, d time.Duration) interval {
	w.t.Helper()
	return w.measure(name, func() { <-time.After(d) })
}

func (w *world) measure(name string, during func()) (m interval) {
	w.t.Helper()
	take := func() (took [3][]time.Duration) {
		w.mu.Lock()
		defer w.mu.Unlock()
		took, w.took = w.took, took
		return took
	}
	sent := func() uint64 { return w.Network().SentBytes(w.Members()[usEast].Name, w.Members()[apSouth].Name) }
	take()
	began, terms, bytes := time.Now(), w.terms(), sent()
	during()
	seconds, regions := time.Since(began).Seconds(), ""
	for region, took := range take() {
		if len(took) == 0 {
			w.t.Fatalf("%s: no player in %s completed a step", name, continents.Regions[region])
		}
		slices.Sort(took)
		p99 := took[len(took)*99/100]
		m.stepsPerSecond, m.p99 = m.stepsPerSecond+float64(len(took))/seconds, max(m.p99, p99)
		regions += fmt.Sprintf(" %s %d/%d/%d", continents.Regions[region], took[len(took)/2].Milliseconds(), p99.Milliseconds(), took[len(took)-1].Milliseconds())
	}
	m.elections = w.terms() - terms
	w.t.Logf("%s: %.1f s, %.0f steps/s, %d elections, %.1f Mbit/s from us-east to ap-south; p50/p99/max in ms:%s",
		name, seconds, m.stepsPerSecond, m.elections, float64(sent()-bytes)*8/1e6/seconds, regions)
	return m
}

// terms returns the sum of the shards' terms.
func (w *world) terms() (sum uint64) {
	var terms [13]uint64
	for _, status := range w.Statuses() {
		for _, s := range status.GetShards() {
			terms[s.GetShard()] = max(terms[s.GetShard()], s.GetTerm())
		}
	}
	for _, term := range terms {
		sum += term
	}
	return sum
}

// lag returns the number of operations that a member has yet to apply.
func (w *world) lag(member int) (sum uint64) {
	var newest, own [13]uint64
	for _, status := range w.Statuses() {
		for _, s := range status.GetShards() {
			newest[s.GetShard()] = max(newest[s.GetShard()], s.GetShardSeq())
			if status.GetNode() == w.Members()[member].Name {
				own[s.GetShard()] = s.GetShardSeq()
			}
		}
	}
	for shard := range newest {
		sum += newest[shard] - own[shard]
	}
	return sum
}
