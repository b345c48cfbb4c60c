package experiment

import (
	"context"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/testkit/loopback"
	"github.com/edgereel/edgereel/testkit/tier"
	"github.com/edgereel/edgereel/transport/simnet"
)

const everything = "*"

func (g *gameDay) cutOffRunner() { g.blocked.Store(everything, nil) }

func (g *gameDay) closeAPIPort(voter int) {
	g.blocked.Store("tcp "+g.configs[voter].Addresses.Public, nil)
}

func (g *gameDay) cutAll() {
	g.cutOffRunner()
	g.setLinks(0, cutPath)
	g.setLinks(1, cutPath)
}

func (g *gameDay) healAll() {
	g.blocked.Clear()
	g.restoreLinks()
}

func TestLive_HealsAFaultThatReachesTooFar(t *testing.T) {
	for name, tc := range map[string]struct {
		inject func(*gameDay)
		says   string
		long   bool
	}{
		"the runner":     {(*gameDay).cutOffRunner, "selects only eu-west-1, but no node responds", true},
		"a second voter": {func(g *gameDay) { g.setLinks(0, cutPath); g.setLinks(1, cutPath) }, "us-east-1, ap-south-1 also lost contact", false},
		"another's port": {func(g *gameDay) { g.setLinks(0, cutPath); g.closeAPIPort(1) }, "but the API port of us-east-1", true},
	} {
		t.Run(name, func(t *testing.T) {
			if tc.long {
				tier.Long(t)
			}
			simulateGameDay(t, func(t *testing.T, g *gameDay) {
				r, err := g.command(g.ctx, "abort: {no_ack_for: 1m}\nmethod: [{fault: black_hole, select: region=eu-west, for: 5m}]", func() { tc.inject(g) }, g.healAll)
				g.must(err)
				if g.wantVerdict(r, Aborted, tc.says); !strings.Contains(r.Reasons[0], tc.says) || r.Faults[0].Seconds > 10 {
					t.Errorf("the fault lasted %.0f s, and the reasons are %q", r.Faults[0].Seconds, r.Reasons)
				}
				g.wantTidy("aborted")
			})
		})
	}
}

// A quick restart is over before the other nodes report it.
func TestLive_AbortsIfAnotherVoterRestarts(t *testing.T) {
	for restarted, want := range []struct {
		verdict Verdict
		says    string
	}{{Pass, "slow to reach"}, {Aborted, "selects only eu-west-1, but us-east-1 also restarted"}} {
		t.Run(string(want.verdict), func(t *testing.T) {
			if want.verdict == Pass {
				tier.Long(t)
			}
			simulateGameDay(t, func(t *testing.T, g *gameDay) {
				r, err := g.command(g.ctx, "method: [{fault: delay, with: {by: 100ms}, select: region=eu-west, for: 15s}]", func() {
					if err := g.voters[restarted].Close(); err != nil {
						t.Error(err)
					}
					if _, err := g.launcher.Try(t, g.configs[restarted]); err != nil {
						t.Error(err)
					}
					g.setLinks(0, simnet.Path{Delay: usualPath.Delay + 50*time.Millisecond})
				}, g.restoreLinks)
				g.must(err)
				g.wantVerdict(r, want.verdict, want.says)
			})
		})
	}
}

// A faulty node spreads false suspicions of the others.
func TestLong_LiveBlamesNoSparedVoter(t *testing.T) {
	tier.Long(t)
	oneLink := func(from, to int) func(*gameDay) {
		return func(g *gameDay) {
			loopback.SetPath(g.t, g.configs[from].Addresses.Public, g.configs[to].Addresses.Public, cutPath)
		}
	}
	for fault, inject := range map[string]func(*gameDay){
		"loss, with: {percent: 40}": func(g *gameDay) {
			g.setLinks(1, simnet.Path{Delay: usualPath.Delay, Loss: 0.02})
			g.setLinks(0, simnet.Path{Delay: usualPath.Delay, Loss: 0.4})
		},
		"delay, with: {by: 1500ms}": func(g *gameDay) { g.setLinks(0, simnet.Path{Delay: 810 * time.Millisecond}) },
		"cut, peer: region=us-east": func(g *gameDay) { oneLink(0, 1)(g); oneLink(1, 0)(g) },
		"cut":                       func(g *gameDay) { oneLink(1, 0)(g); oneLink(2, 0)(g) },
	} {
		t.Run(fault, func(t *testing.T) {
			simulateGameDay(t, func(t *testing.T, g *gameDay) {
				r, err := g.command(g.ctx, "method: [{select: region=eu-west, for: 60s, fault: "+fault+"}]", func() { inject(g) }, g.restoreLinks)
				g.must(err)
				if r.Verdict == Aborted {
					t.Errorf("aborted: %q", r.Reasons)
				}
			})
		})
	}
}

func TestLong_LiveTellsItsOwnOutageFromTheClusters(t *testing.T) {
	tier.Long(t)
	for name, tc := range map[string]struct {
		inject  func(*gameDay)
		verdict Verdict
		says    string
	}{
		"the runner": {(*gameDay).cutOffRunner, Aborted, "this machine was probably cut off"},
		"all voters": {(*gameDay).cutAll, Pass, ""},
	} {
		t.Run(name+", injected", func(t *testing.T) {
			simulateGameDay(t, func(_ *testing.T, g *gameDay) {
				const keys = "blast_radius: {regions: 3, nodes: 3, allow_quorum_loss: true}\nmethod: [{fault: black_hole, for: 10s}]"
				r, err := g.command(g.ctx, keys, func() { tc.inject(g) }, g.healAll)
				g.must(err)
				g.wantVerdict(r, tc.verdict, tc.says)
			})
		})
		t.Run(name+", watched", func(t *testing.T) {
			simulateGameDay(t, func(t *testing.T, g *gameDay) {
				var team sync.WaitGroup
				g.onProgress = func(text string) {
					if strings.HasPrefix(text, "watching") {
						team.Go(func() {
							wait.For(g.ctx, 2*time.Second)
							tc.inject(g)
							wait.For(g.ctx, 7*time.Second)
							g.healAll()
						})
					}
				}
				r, err := Live(g.ctx, g.config("length: 20s"), g.as("gameday"), "prod")
				team.Wait()
				g.must(err)
				if g.wantVerdict(r, tc.verdict, tc.says); (len(r.Faults) == 1) != (tc.verdict == Pass) {
					t.Errorf("the faults are %+v", r.Faults)
				}
			})
		})
	}
}

func TestLive_ChecksThePortsOfOtherCallers(t *testing.T) {
	simulateGameDay(t, func(t *testing.T, g *gameDay) {
		run := func(ctx context.Context) *Result {
			r, err := g.command(ctx, "heal: {within: 5s}\nmethod: [{fault: cut, select: region=eu-west, for: 10s}]", func() { t.Error("a fault was injected") }, func() {})
			g.must(err)
			return r
		}
		if warnings := g.warnings("gameday"); strings.Contains(warnings, "port") {
			t.Errorf("all ports are open: %s", warnings)
		}
		for i, want := range []string{"the browser port of eu-west-1", "the browser port of us-east-1", "will not cover browsers"} {
			g.blocked.Store("tcp "+g.configs[i].Browser.Address, nil)
			if warnings := g.warnings("gameday"); !strings.Contains(warnings, want) || strings.Contains(warnings, "injects no fault") == (i == 2) {
				t.Errorf("want %q: %s", want, warnings)
			}
		}
		g.closeAPIPort(1)
		r := run(g.ctx)
		g.wantVerdict(r, Aborted, "the API port of us-east-1 (127.0.0.1:7445) is closed on TCP")
		if len(r.Ports) != 6 || slices.ContainsFunc(r.Ports, func(p Port) bool { return p.Checked != (p.Kind == "API") }) {
			t.Errorf("the ports are %+v", r.Ports)
		}
	})
}
