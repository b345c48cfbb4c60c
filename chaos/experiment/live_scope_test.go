package experiment

import (
	"context"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/edgereel/edgereel/internal/testkit/tier"
	"github.com/edgereel/edgereel/internal/util/wait"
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
