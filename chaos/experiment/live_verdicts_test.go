package experiment

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/edgereel/edgereel/audit/history"
	"github.com/edgereel/edgereel/chaos/experiment/outside"
	"github.com/edgereel/edgereel/chaos/scenario"
	"github.com/edgereel/edgereel/testkit/loopback"
	"github.com/edgereel/edgereel/testkit/tier"
	"github.com/edgereel/edgereel/transport/simnet"
)

func TestLong_LivePlaysOnEveryShard(t *testing.T) {
	tier.Long(t)
	simulateGameDayOn(t, strings.Replace(gameDayPlan, "shards: 3", "shards: 9", 1), func(t *testing.T, g *gameDay) {
		cfg := g.config("length: 1s")
		cfg.Scenario.Load.Players = 9
		r, err := Live(g.ctx, cfg, g.as("gameday"), "prod")
		g.must(err)
		played, used := map[uint32]bool{}, map[string]bool{}
		for _, rec := range r.Records {
			if used[rec.Wallet] = true; rec.Round != "" {
				played[rec.Shard] = true
			}
		}
		if len(played) != 9 || len(used) != 9 {
			t.Errorf("%d wallets played on %d shards", len(used), len(played))
		}
	})
}

func TestLong_LiveFromFarAway(t *testing.T) {
	tier.Long(t)
	simulateGameDay(t, func(t *testing.T, g *gameDay) {
		for voter, oneWay := range []time.Duration{220 * time.Millisecond, 140 * time.Millisecond} {
			for port := range 64 {
				runner, node := fmt.Sprint("127.0.0.1:", 32768+port), g.configs[voter].Addresses.Public
				loopback.SetPath(t, runner, node, simnet.Path{Delay: oneWay})
				loopback.SetPath(t, node, runner, simnet.Path{Delay: oneWay})
			}
		}
		r, err := g.command(g.ctx, "method: [{fault: cut, select: region=eu-west, for: 10s}]", func() { g.setLinks(0, cutPath) }, g.restoreLinks)
		g.must(err)
		g.wantVerdict(r, Pass, "eu-west-1 was cut off")
		terms, gaps := map[uint32]uint64{}, 0
		for _, e := range r.Timeline.Events {
			if e.Kind == EventLeader {
				if e.Term <= terms[e.Shard] {
					gaps++
				}
				terms[e.Shard] = e.Term
			}
		}
		if gaps > r.Layout.Shards { // a distant leader may confirm its election late
			t.Errorf("a shard was reported as leaderless %d times without an election", gaps)
		}
	})
}

// Unless the first two faults are healed, the third must not be injected.
func TestLong_LiveOverlappingFaults(t *testing.T) {
	tier.Long(t)
	const keys = `blast_radius: {nodes: 2, allow_quorum_loss: true}
method:
  - {fault: delay, with: {by: 100ms}, select: node=eu-west-1, for: 12s}
  - {fault: delay, with: {by: 100ms}, select: node=eu-west-1, for: 12s}
  - {at: 14s, fault: cut, select: node=us-east-1, for: 10s}`
	for _, heals := range []bool{false, true} {
		simulateGameDay(t, func(t *testing.T, g *gameDay) {
			var injected atomic.Int32
			r, err := g.command(g.ctx, keys, func() {
				if injected.Add(1) < 3 {
					g.setLinks(0, simnet.Path{Delay: usualPath.Delay + 100*time.Millisecond})
				} else {
					g.setLinks(1, cutPath)
				}
			}, func() {
				if heals {
					g.restoreLinks()
				} else if injected.Load() == 3 {
					g.setLinks(1, usualPath)
				}
			})
			if g.must(err); heals {
				g.wantVerdict(r, Pass, "us-east-1 was cut off")
			} else if g.wantVerdict(r, Aborted, "not healed: eu-west-1 is still slow"); injected.Load() != 2 {
				t.Errorf("%d faults were injected", injected.Load())
			}
		})
	}
}

func TestLive_KeepsACommandsOutputOutOfTheResults(t *testing.T) {
	simulateGameDay(t, func(t *testing.T, g *gameDay) {
		const secret = "key=hunter2"
		var shown atomic.Int32
		g.onProgress = func(text string) { shown.Add(int32(strings.Count(text, secret))) }
		e := g.as("gameday")
		e.Inject, e.Heal = "inject", "heal"
		in, err := connectExisting(g.ctx, g.config("method: [{fault: cut, select: region=eu-west, for: 1s}]"), e)
		g.must(err)
		in.hold = func(context.Context, []string, outside.Step) (func(context.Context) error, error) {
			return func(context.Context) error { return errors.New(secret) }, errors.New(secret)
		}
		r, err := in.live(g.ctx, "prod")
		g.must(err)
		g.wantVerdict(r, Aborted, "not healed")
		if shown.Load() != 2 || slices.ContainsFunc(r.Timeline.Events, func(e Event) bool { return strings.Contains(e.Text, secret) }) {
			t.Errorf("the output was shown %d times, and the reasons are %q", shown.Load(), r.Reasons)
		}
	})
}

// Players also wait for a fault that a watching run does not notice, or dates too late.
func TestRecoveryTime_CoversTheWholeWatch(t *testing.T) {
	r := &Result{
		Played:  &scenario.Scenario{Length: scenario.Duration(28 * time.Second)},
		Records: []history.Record{op("p", 3, 15, history.Applied), op("p", 21, 22, history.Applied)},
		Timeline: Timeline{EndedNS: seconds(30), Events: []Event{
			{AtNS: seconds(2), Kind: EventSteady}, {AtNS: seconds(20), Kind: EventInject, ID: 1}, {AtNS: seconds(25), Kind: EventHeal, ID: 1},
		}},
	}
	if r.measureFaults(); r.RTO.MaxMS != 12000 {
		t.Errorf("%+v", r.RTO)
	}
}
