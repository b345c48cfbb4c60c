package analytics_test

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/edgereel/edgereel/analytics"
	"github.com/edgereel/edgereel/testkit/servers"
	"github.com/edgereel/edgereel/testkit/tier"
)

// subject is a kind of sink with its storage.
type subject struct {
	// open returns a new instance's sink, and what a clean shutdown calls.
	open func(killed *atomic.Bool) (sink analytics.Sink, shutDown func())
	// lose destroys some or all of the stored data.
	lose func(rng *rand.Rand)
	// verify compares the sink with the events that it should have.
	verify func(want []*event)
	// needsRestart is true if the service must be stopped to replace lost storage.
	needsRestart bool
	fromHead     bool
	// settles is how long the sink takes to finish its work, if it is over two minutes.
	settles time.Duration
}

// TestConformance runs two instances of the service on each kind of sink, through the same seeded
// sequences of faults. Whenever the status is ok, the sink must equal the feed. The servers are
// real, and only the time is virtual.
func TestConformance(t *testing.T) {
	var postgres, redis *servers.Server
	for _, kind := range []struct {
		name string
		// prepare runs outside the bubble, and the function that it returns inside.
		prepare func(t *testing.T, f *faults) func(*testing.T, *ledger) subject
	}{
		{"parquet", parquetSubject},
		{"webhook", func(t *testing.T, f *faults) func(*testing.T, *ledger) subject { return webhookSubject(t, f, false) }},
		{"webhook from head", func(t *testing.T, f *faults) func(*testing.T, *ledger) subject { return webhookSubject(t, f, true) }},
		{"sqlite", sqliteSubject},
		{"redis", func(t *testing.T, f *faults) func(*testing.T, *ledger) subject { return redisSubject(t, f, redis) }},
		{"postgres", func(t *testing.T, f *faults) func(*testing.T, *ledger) subject {
			return postgresSubject(t, f, postgres)
		}},
	} {
		t.Run(kind.name, func(t *testing.T) {
			switch kind.name {
			case "parquet", "webhook from head":
				tier.CI(t)
			case "redis":
				redis = servers.Redis(t)
			case "postgres":
				postgres = servers.Postgres(t)
			}
			for seed := range tier.Size(tier.Small[uint64](1, 2), 20) {
				t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
					f := &faults{rng: rand.New(rand.NewPCG(seed, 1))}
					build := kind.prepare(t, f)
					inVirtualTime(t, func(t *testing.T) {
						l := newLedger(2)
						(&scenario{t: t, rng: rand.New(rand.NewPCG(seed, 0)), faults: f, ledger: l, subject: build(t, l)}).run()
					})
				})
			}
		})
	}
}

type scenario struct {
	subject

	t         *testing.T
	rng       *rand.Rand
	faults    *faults
	ledger    *ledger
	instances [2]instance
	// omitted holds the events that a sink with from_head need not get.
	omitted []string
}

type instance struct {
	service *analytics.Service
	stop    func(kill bool)
}

func (s *scenario) run() {
	s.play()
	if s.fromHead {
		s.omitted = idsOf(s.ledger.state().events())
	}
	s.startAll()
	defer s.stopAll()
	s.settle()
	// Every seed has every kind of step.
	steps := slices.Concat(
		slices.Repeat([]string{"play", "play", "play", "pass time", "pass time", "restart", "sink outage", "flaky sink"}, 3),
		[]string{"add shard", "add shard", "restore", "restore", "restore", "lose data", "lose data", "late event", "feed outage", "compare", "compare"})
	s.rng.Shuffle(len(steps), func(i, j int) { steps[i], steps[j] = steps[j], steps[i] })
	s.t.Logf("the steps are: %s", strings.Join(steps, ", "))
	for _, step := range steps {
		s.step(step)
		pause(s.t, []time.Duration{0, 0, 300 * time.Millisecond, 3 * time.Second, 40 * time.Second, s.settles * 3 / 4}[s.rng.IntN(6)])
	}
	for _, step := range []string{"pass time", "compare", "prune and restore", "pass time", "compare"} {
		s.step(step)
	}
}

func (s *scenario) step(name string) {
	l := s.ledger
	switch name {
	case "play":
		s.play()
	case "pass time":
		l.pass(time.Duration(12+s.rng.IntN(36)) * time.Hour)
		s.play()
	case "late event":
		l.addLate(1+s.rng.IntN(2), 30*time.Hour)
	case "restart":
		i := s.rng.IntN(2)
		s.instances[i].stop(s.rng.IntN(3) > 0)
		s.play()
		s.start(i)
	case "sink outage":
		s.faults.set(1)
		s.play()
		pause(s.t, 5*time.Second)
		s.faults.set(0.05)
	case "flaky sink":
		s.faults.set(0.05 * float64(s.rng.IntN(3)))
		s.play()
	case "feed outage":
		l.change(func() { l.down = true })
		s.play()
		pause(s.t, 20*time.Second)
		l.change(func() { l.down = false })
	case "add shard":
		l.addShard()
		l.add(len(l.state().shards), deposits(3)...)
	case "restore":
		s.stopAll()
		states := l.states()
		l.restore(states[max(1, len(states)-1-s.rng.IntN(25))])
		s.startAll()
	case "prune and restore": // the feed then no longer names the earlier epochs
		l.change(func() {
			for i, j := range l.now.shards {
				l.now.shards[i].prunedTo = j.epochs[len(j.epochs)-1].GetFirstSeq()
			}
		})
		backup := l.state()
		s.play()
		pause(s.t, 20*time.Second)
		s.stopAll()
		l.restore(backup)
		s.startAll()
	case "lose data":
		s.loseData()
	case "compare":
		s.settle()
		s.verify(slices.DeleteFunc(l.state().events(), func(e *event) bool { return slices.Contains(s.omitted, e.GetId()) }))
	}
}

func (s *scenario) play() {
	for range 3 {
		kinds := make([]string, 1+s.rng.IntN(5))
		for i := range kinds {
			kinds[i] = []string{"deposit", "deposit", "block", ""}[s.rng.IntN(4)]
		}
		s.ledger.add(1+s.rng.IntN(len(s.ledger.state().shards)), kinds...)
		pause(s.t, time.Duration(s.rng.IntN(2))*time.Second)
	}
}

func (s *scenario) loseData() {
	if s.needsRestart {
		s.stopAll()
		s.lose(s.rng)
		s.startAll()
		return
	}
	s.settle()
	s.lose(s.rng)
	s.play()
	if s.fromHead { // only an instance that has seen the sink can tell a loss from a first start
		s.settle()
	}
}

// settle ends the faults, and waits until both instances report that the sink has everything.
func (s *scenario) settle() {
	s.faults.set(0)
	pause(s.t, cmp.Or(s.settles, 2*time.Minute))
	for waited := 0; ; waited++ {
		statuses := []analytics.Status{s.instances[0].service.Status(), s.instances[1].service.Status()}
		if statuses[0].OK && statuses[1].OK {
			return
		} else if waited == 20 { // a sink that keeps losing its data is not ok for 15 minutes
			s.t.Fatalf("the sink does not recover: %+v", statuses)
		}
		pause(s.t, time.Minute)
	}
}

func (s *scenario) start(i int) {
	var killed atomic.Bool
	sink, shutDown := s.open(&killed)
	service := analytics.New(slog.New(slog.DiscardHandler), analytics.Pipeline{Name: "sink", Feed: s.ledger, Sink: sink, FromHead: s.fromHead})
	ctx, cancel := context.WithCancel(s.t.Context())
	var running sync.WaitGroup
	running.Go(func() { service.Run(ctx) })
	s.instances[i] = instance{service, func(kill bool) {
		killed.Store(kill)
		cancel()
		running.Wait()
		shutDown()
	}}
}

func (s *scenario) startAll() {
	s.start(0)
	s.start(1)
}

func (s *scenario) stopAll() {
	for i := range s.instances {
		s.instances[i].stop(s.rng.IntN(2) > 0)
		s.instances[i].stop = func(bool) {}
	}
}
