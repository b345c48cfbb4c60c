package experiment

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/token"
	"github.com/edgereel/edgereel/audit/load"
	"github.com/edgereel/edgereel/chaos/experiment/outside"
	"github.com/edgereel/edgereel/chaos/faults"
	"github.com/edgereel/edgereel/chaos/scenario"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/node"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/trust/provision"
	"github.com/edgereel/edgereel/testkit/loopback"
	"github.com/edgereel/edgereel/testkit/nodes"
	"github.com/edgereel/edgereel/testkit/tier"
	"github.com/edgereel/edgereel/transport/simnet"
)

// The edge never runs, and the runner is not told about the last voter.
const gameDayPlan = `cluster: prod
shards: 3
approvals: by-token
operators: [{id: licensed, jurisdiction: MT}, {id: acme, jurisdiction: TEST}, {id: gameday, jurisdiction: TEST}, {id: strict, jurisdiction: TEST, second_approver: true}]
voters: [eu-west-1, us-east-1, ap-south-1]
nodes:
  - {node: edge, region: eu-west, address: "127.0.0.1:7441"}
  - {node: eu-west-1, region: eu-west, address: "127.0.0.1:7443"}
  - {node: us-east-1, region: us-east, address: "127.0.0.1:7445"}
  - {node: ap-south-1, region: ap-south, address: "127.0.0.1:7447"}
`

var usualPath, cutPath = simnet.Path{Delay: 60 * time.Millisecond, Loss: 0.001}, simnet.Path{Cut: true}

// gameDay is a cluster on distant links in virtual time.
type gameDay struct {
	t       *testing.T
	ctx     context.Context
	access  client.Config
	client  *client.Client
	issuer  token.Issuer
	configs []config.Config
	voters  []*nodes.Node
	// launcher makes the nodes record their digests, which show a restart.
	launcher nodes.Launcher
	// onProgress receives the runs' messages.
	onProgress func(string)
	// blocked has what the runner cannot reach: everything, or "tcp ADDRESS".
	blocked sync.Map
}

func simulateGameDay(t *testing.T, test func(*testing.T, *gameDay)) {
	t.Helper()
	simulateGameDayOn(t, gameDayPlan, test)
}

func simulateGameDayOn(t *testing.T, planText string, test func(*testing.T, *gameDay)) {
	t.Helper()
	tier.CI(t)
	loopback.Simulate(t, func(t *testing.T) {
		g, dir := &gameDay{t: t, onProgress: func(string) {}}, t.TempDir()
		g.ctx = loopback.WithFirewall(loopback.Context(t), func(network, address string) bool {
			_, all := g.blocked.Load(everything)
			_, one := g.blocked.Load(network + " " + address)
			return all || one
		})
		g.must(os.WriteFile(filepath.Join(dir, "plan.yaml"), []byte(planText), 0o600))
		plan, err := provision.ReadPlan(filepath.Join(dir, "plan.yaml"))
		g.must(err)
		cluster, err := provision.Prepare(provision.Folder(dir), plan, time.Now())
		g.must(err)
		g.issuer, err = cluster.Tokens()
		g.must(err)
		g.access.CA = cluster.Roots()
		for i, n := range plan.Nodes[:3] {
			cfg, err := cluster.Load(plan.Nodes[i+1].Node)
			g.must(err)
			cfg.Browser = config.Browser{Address: fmt.Sprint("127.0.0.1:", 8000+i), Cert: cfg.Identity.Cert, Key: cfg.Identity.Key}
			cfg.Peers[i+1].Browser = "https://" + cfg.Browser.Address
			g.configs, g.access.Nodes = append(g.configs, cfg), append(g.access.Nodes, client.Node{Name: n.Node, Region: n.Region, Address: n.Public})
		}
		g.launcher.Options = func(o *node.Options) { o.Binary = filepath.Join(dir, "plan.yaml") }
		g.voters = g.launcher.Start(t, g.configs...)
		g.restoreLinks()
		nodes.AwaitReady(t, g.voters[0].Node, g.voters[1].Node, g.voters[2].Node)
		g.client, err = client.New(g.ctx, client.Config{Nodes: g.access.Nodes[1:], CA: g.access.CA})
		g.must(err)
		defer g.client.Close()
		test(t, g)
	})
}

func (g *gameDay) must(err error) {
	g.t.Helper()
	if err != nil {
		g.t.Fatal(err)
	}
}

// setLinks changes the paths between one voter and the others.
func (g *gameDay) setLinks(voter int, path simnet.Path) {
	for other := range g.configs {
		if a, b := g.configs[voter].Addresses.Public, g.configs[other].Addresses.Public; a != b {
			loopback.SetPath(g.t, a, b, path)
			loopback.SetPath(g.t, b, a, path)
		}
	}
}

func (g *gameDay) restoreLinks() {
	g.setLinks(0, usualPath)
	g.setLinks(1, usualPath)
}

func (g *gameDay) as(brand string) Existing {
	text, err := g.issuer.Operator(brand, []string{token.RoleOperator, token.RoleAuditor, token.RoleStaffTokens, faults.Role}, time.Hour)
	g.must(err)
	return Existing{Nodes: g.access.Nodes, Roots: g.access.CA, Token: text}
}

func (g *gameDay) config(keys string) Config {
	text := []byte("version: 1\nname: test\nproves: One. Two.\nload: {players: 3, think: 200ms}\nhypothesis: {for: 1s}\n" + keys)
	s, err := scenario.Parse("test", text)
	g.must(err)
	return Config{Scenario: s, Text: text, Dir: g.t.TempDir(), Seed: 1, Game: "comet-spins", StakeMinor: 10, Progress: func(text string) {
		g.t.Log(text)
		g.onProgress(text)
	}}
}

// command runs a scenario with functions in place of the shell, which would stop the virtual clock.
func (g *gameDay) command(ctx context.Context, keys string, inject, heal func()) (*Result, error) {
	e := g.as("gameday")
	e.Inject, e.Heal = "inject", "heal"
	in, err := connectExisting(ctx, g.config(keys), e)
	g.must(err)
	in.hold = func(context.Context, []string, outside.Step) (func(context.Context) error, error) {
		inject()
		return func(context.Context) error { heal(); return nil }, nil
	}
	return in.live(ctx, "prod")
}

func (g *gameDay) wantVerdict(r *Result, verdict Verdict, says string) {
	g.t.Helper()
	text := strings.Join(r.Reasons, "\n")
	for _, e := range r.Timeline.Events {
		text += "\n" + e.Text
	}
	if r.Verdict != verdict || !strings.Contains(text, says) {
		g.t.Errorf("%s, want %s with %q: %q", r.Verdict, verdict, says, r.Reasons)
	}
}

func (g *gameDay) warnings(brand string) string {
	r, err := Rehearse(g.ctx, g.config("length: 1s"), g.as(brand))
	g.must(err)
	return strings.Join(r.Warnings, "\n")
}

func TestLive_RefusesARealBrand(t *testing.T) {
	simulateGameDay(t, func(t *testing.T, g *gameDay) {
		cfg, licensed := g.config("length: 3s"), g.as("licensed")
		_, rehearsed := Rehearse(g.ctx, cfg, licensed)
		_, confirmed := Live(g.ctx, cfg, licensed, "prod")
		for _, err := range []error{rehearsed, confirmed} {
			if err == nil || !strings.Contains(err.Error(), "licensed is a real brand") {
				t.Errorf("a run at a real brand ends with %v", err)
			}
		}
		if written, err := os.ReadDir(cfg.Dir); err != nil || len(written) > 0 {
			t.Errorf("the refused run has begun: %v, %v", written, err)
		}
	})
}

// wantTidy checks that a run has left no money, and that the audit log has its start and its end.
func (g *gameDay) wantTidy(outcome string) {
	g.t.Helper()
	voter, err := g.client.Node("us-east-1", g.as("gameday").Token)
	g.must(err)
	log, err := voter.ReadAuditLog(g.ctx, &edgereelv1.ReadAuditLogRequest{Operator: "gameday", Action: "token"})
	g.must(err)
	if e := log.GetEvents(); len(e) != 2 || !strings.Contains(e[0].GetReason(), "starts test: ") || !strings.Contains(e[1].GetReason(), "ended: "+outcome+"; took back") {
		g.t.Errorf("the audit log has %v", e)
	}
	if warnings := g.warnings("gameday"); strings.Contains(warnings, "other players") {
		g.t.Error(warnings)
	}
}

func TestLive_JudgesOnlyVisibleFaults(t *testing.T) {
	const delay, loss, invisible = "delay, with: {by: 100ms}", "loss, with: {percent: 15}", "no visible effect on eu-west-1"
	for name, tc := range map[string]struct {
		fault   string
		voter   int
		path    simnet.Path
		verdict Verdict
		says    string
		long    bool
	}{
		"cut":          {"cut", 0, cutPath, Pass, "eu-west-1 was cut off", false},
		"nothing":      {"black_hole", 0, usualPath, Aborted, invisible, false},
		"another node": {"cut", 1, cutPath, Aborted, "selects only eu-west-1, but us-east-1", true},
		"delay":        {delay, 0, simnet.Path{Delay: usualPath.Delay + 50*time.Millisecond}, Pass, "slow to reach", true},
		"no delay":     {delay, 0, usualPath, Aborted, invisible, true},
		"loss":         {loss, 0, simnet.Path{Delay: usualPath.Delay, Loss: 0.15}, Pass, "losing packets", true},
		"no loss":      {loss, 0, usualPath, Aborted, invisible, true},
	} {
		t.Run(name, func(t *testing.T) {
			if tc.long {
				tier.Long(t)
			}
			simulateGameDay(t, func(_ *testing.T, g *gameDay) {
				r, err := g.command(g.ctx, "method: [{select: region=eu-west, for: 10s, fault: "+tc.fault+"}]", func() { g.setLinks(tc.voter, tc.path) }, g.restoreLinks)
				g.must(err)
				if g.wantVerdict(r, tc.verdict, tc.says); tc.verdict == Pass && r.Faults[0].ShowedSeconds == 0 {
					g.t.Errorf("the fault is %+v", r.Faults[0])
				}
				g.wantTidy(string(tc.verdict))
			})
		})
	}
}

// The second fault would cost the cluster its quorum.
func TestLong_LiveStopsAfterAnUnhealedFault(t *testing.T) {
	tier.Long(t)
	simulateGameDay(t, func(t *testing.T, g *gameDay) {
		injected := 0
		r, err := g.command(g.ctx, "heal: {within: 3s}\nmethod: [{fault: cut, select: node=eu-west-1, for: 10s}, {at: 11s, fault: cut, select: node=us-east-1, for: 10s}]",
			func() { g.setLinks(injected, cutPath); injected++ }, func() {})
		g.must(err)
		if g.wantVerdict(r, Aborted, "not healed: eu-west-1 is still cut off"); injected != 1 {
			t.Errorf("%d faults were injected", injected)
		}
	})
}

func TestLive_TidiesUpAfterAnInterrupt(t *testing.T) {
	simulateGameDay(t, func(t *testing.T, g *gameDay) {
		ctx, interrupt := context.WithCancel(g.ctx)
		defer interrupt()
		r, err := g.command(ctx, "method: [{fault: cut, select: region=eu-west, for: 10m}]", func() {
			if _, err := Live(g.ctx, g.config("length: 1s"), g.as("acme"), "prod"); !errors.Is(err, ErrBusy) {
				t.Errorf("a run of another brand: %v", err)
			}
			if lock, err := newClusterLock(g.ctx, g.client, g.as("gameday").Token, "eu-west"); err != nil || !errors.Is(lock.take(g.ctx), ErrBusy) {
				t.Errorf("the lock is not held: %v", err)
			}
			g.setLinks(0, cutPath)
			time.AfterFunc(6*time.Second, interrupt)
		}, g.restoreLinks)
		if !errors.Is(err, context.Canceled) || !strings.Contains(err.Error(), "all faults have been healed") {
			t.Error(err)
		}
		if g.wantVerdict(r, Aborted, "the run was interrupted"); len(r.Reasons) != 1 || len(r.Faults) != 1 || len(r.Invariants) == 0 {
			t.Errorf("the reasons are %q, with %d faults and %d invariants", r.Reasons, len(r.Faults), len(r.Invariants))
		}
		g.wantTidy("interrupted")
	})
}

func TestLive_Watches(t *testing.T) {
	simulateGameDay(t, func(t *testing.T, g *gameDay) {
		var cutAt time.Time
		var team sync.WaitGroup
		g.onProgress = func(text string) {
			if strings.HasPrefix(text, "watching") {
				team.Go(func() {
					wait.For(g.ctx, 4*time.Second)
					cutAt = time.Now()
					g.setLinks(0, cutPath)
					wait.For(g.ctx, 8*time.Second)
					g.restoreLinks()
				})
			}
		}
		r, err := Live(g.ctx, g.config("length: 12s"), g.as("gameday"), "prod")
		team.Wait()
		g.must(err)
		if g.wantVerdict(r, Pass, "observed"); len(r.Faults) != 1 || strings.Join(r.Faults[0].Nodes, " ") != "eu-west-1" {
			t.Fatalf("the faults are %+v", r.Faults)
		}
		if early := time.Duration(cutAt.UnixNano()-r.Timeline.BeganNS).Seconds() - r.Faults[0].AtSeconds; early < -0.1 || early > 2 {
			t.Errorf("the fault is dated %.1f s before the cut", early)
		}
	})
}

func TestLive_AtABrandInUse(t *testing.T) {
	simulateGameDay(t, func(t *testing.T, g *gameDay) {
		acme := g.as("acme")
		seats, err := load.OpenSeats(g.ctx, g.client, acme.Token, 1, load.OpenConfig{Currency: currency, HomeRegions: []string{"us-east"}, AmountMinor: 5000, TTLSeconds: 3600})
		g.must(err)
		_, err = load.Run(g.ctx, load.Config{Client: g.access, Seats: seats, Game: "comet-spins", StakeMinor: 10, Rounds: 5})
		g.must(err)
		for brand, want := range map[string]string{"acme": "acme has other players", "strict": "cannot take its money back", "gameday": "names them: edge"} {
			if got := g.warnings(brand); !strings.Contains(got, want) || strings.Contains(got, "other players") != (brand == "acme") {
				t.Errorf("%s: %s", brand, got)
			}
		}
		if _, err := Rehearse(g.ctx, g.config("length: 1s"), g.as("misspelt")); err == nil {
			t.Error("an unknown brand is accepted")
		}
		balance := func() int64 {
			shown, err := g.client.Operator(acme.Token).GetWallet(g.ctx, seats[0].Wallet, false)
			g.must(err)
			return shown.GetWallet().GetBalanceMinor()
		}
		before := balance()
		r, err := Live(g.ctx, g.config("length: 3s"), acme, "prod")
		g.must(err)
		if g.wantVerdict(r, Aborted, "no fault was visible"); balance() != before {
			t.Error("the run has changed a real player's balance")
		}
		steps := 0
		for _, rec := range r.Records {
			if rec.Round != "" {
				steps++
			}
			if rec.AmountMinor > fundedStakes*10 {
				t.Errorf("a payment exceeds the announced funds: %+v", rec)
			}
		}
		if r.Revealed != steps {
			t.Errorf("%d steps were replayed, want only the run's %d", r.Revealed, steps)
		}
	})
}
