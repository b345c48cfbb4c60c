package sim

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/audit/load"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/testkit/tier"
	"github.com/edgereel/edgereel/transport/simnet/continents"
)

// cutNodes cuts or heals the links between the nodes of ap and the other nodes, as a failed VPN
// does. Callers still reach every node.
func (w *areaWorld) cutNodes(change func(from, to string)) {
	for _, inside := range w.members[6:] {
		for _, outside := range w.members[:6] {
			w.both(inside.Name, outside.Name, change)
		}
	}
}

// payer deposits into one wallet of a brand.
type payer struct {
	lobby
	wallet string
	paid   int
}

func (w *areaWorld) payer(area, player string, backend *client.Client) *payer {
	w.t.Helper()
	l := w.lobby(brandIn(area), backend)
	opened, err := l.open(player, "")
	w.must(err)
	return &payer{lobby: l, wallet: opened.GetWallet().GetWallet()}
}

func (p *payer) pay() error {
	p.paid++
	return load.Deposit(p.w.ctx, p.Operator, p.wallet, fmt.Sprint("payment-", p.paid), currency, 100)
}

// keepPaying has all payers deposit twice a second for a while. No deposit may fail.
func (w *areaWorld) keepPaying(d time.Duration, m *timings, payers map[string]*payer) {
	var all sync.WaitGroup
	for name, p := range payers {
		all.Go(func() {
			for end := time.Now().Add(d); time.Now().Before(end); wait.For(w.ctx, 500*time.Millisecond) {
				began := time.Now()
				if err := p.pay(); err != nil {
					w.t.Errorf("a deposit for %s: %v", name, err)
				}
				m.add(name, began)
			}
		})
	}
	all.Wait()
}

// attemptsOf returns a client in eu-west that knows the named nodes or else all, and its last call.
func (w *areaWorld) attemptsOf(budget time.Duration, only ...string) (*client.Client, *client.Call) {
	w.t.Helper()
	link, err := w.clientTransport(fmt.Sprint("client-", w.visitors.serial.Add(1)), "eu-west")
	w.must(err)
	nodes := slices.DeleteFunc(w.clientNodes(), func(n client.Node) bool { return len(only) > 0 && !slices.Contains(only, n.Name) })
	last := &client.Call{}
	reach, err := client.New(w.ctx, client.Config{Nodes: nodes, HTTP: link, Budget: budget, Observe: func(c client.Call) { *last = c }})
	w.must(err)
	w.clients = append(w.clients, reach)
	return reach, last
}

func TestAreas_CallersFindTheArea(t *testing.T) {
	tier.CI(t)
	inBubble(t, func(t *testing.T) {
		withWorld(t, ClusterConfig{Areas: 3}, func(w *areaWorld) {
			backend, m := w.connect("eu-west"), &timings{took: map[string][]time.Duration{}}
			payers := map[string]*payer{"eu": w.payer("eu", "anna", backend), "ap": w.payer("ap", "anna", backend)}
			_, _, err := payers["eu"].seat("traveller", "ap-south")
			w.must(err)
			w.keepPaying(time.Second, m, payers)

			w.cutNodes(w.network.Cut)
			w.keepPaying(4*time.Second, m, payers)
			if nearest := backend.Nearest(); !strings.HasPrefix(nearest, "eu-") {
				t.Errorf("the European brand's calls go to %s", nearest)
			}

			// A caller that knows only a European node is told where to go.
			single, _ := w.attemptsOf(200*time.Millisecond, "eu-west-1")
			stuck := payer{w.lobby(brandIn("ap"), single), payers["ap"].wallet, 1000}
			for _, err := range []error{stuck.pay(), stuck.exclude("anna")} {
				d := api.DetailOf(err)
				if d.GetEffect() != edgereelv1.Effect_EFFECT_NOT_APPLIED_RETRYABLE || d.GetCode() != "not_here" ||
					!slices.Equal(slices.Sorted(slices.Values(d.GetNodes())), []string{"ap-central-1", "ap-east-1", "ap-south-1"}) {
					t.Errorf("a call through Europe alone: %v, with the nodes %q", err, d.GetNodes())
				}
			}

			// A new client needs no other node outside the area, and then remembers the way.
			fresh, last := w.attemptsOf(0)
			far := payer{w.lobby(brandIn("ap"), fresh), payers["ap"].wallet, 2000}
			w.must(far.pay())
			w.must(far.pay())
			if !strings.HasPrefix(last.Node, "ap-") || fresh.Nearest() != "eu-west-1" {
				t.Errorf("the deposit ended at %s, and the nearest node is %s", last.Node, fresh.Nearest())
			}
			w.must(far.visit("ben"))

			// The block is stored in Europe, so its error must not say that nothing was applied.
			if err := payers["eu"].exclude("traveller"); client.EffectOf(err) != client.Unknown {
				t.Errorf("a block that cannot reach its wallet: %v", err)
			}

			w.cutNodes(w.network.Heal)
			w.await("Europe forwards again", stuck.pay)
			w.must(payers["eu"].exclude("traveller"))
		})
	})
}

// These events must not reach a caller that knows only one node and cannot follow a redirect.
func TestAreas_OrdinaryEventsRedirectNobody(t *testing.T) {
	tier.CI(t)
	inBubble(t, func(t *testing.T) {
		withWorld(t, ClusterConfig{Areas: 2}, func(w *areaWorld) {
			single, last := w.attemptsOf(0, "eu-central-1")
			p := w.payer("us", "anna", single)
			pay := func(event string, times int) {
				for range times {
					if err := p.pay(); err != nil || last.Attempts != 1 {
						t.Errorf("a deposit after %s took %d attempts: %v", event, last.Attempts, err)
					}
					wait.For(w.ctx, 500*time.Millisecond)
				}
			}
			pay("the start", 1)
			leader := last.Response.(*edgereelv1.CashResponse).GetPosition().GetNode()
			w.network.Down(leader)
			pay("the loss of the leader", 6)
			w.network.Up(leader)

			w.Kill(0, 1)
			w.must(w.Start(w.ctx, 1))
			single, last = w.attemptsOf(0, "eu-central-1")
			p.lobby = w.lobby(brandIn("us"), single)
			pay("a restart", 3)
		})
	})
}

func TestLong_AreasCallsAcrossACut(t *testing.T) {
	tier.Long(t)
	for seed := range uint64(3) {
		t.Run(fmt.Sprint("seed ", seed+1), func(t *testing.T) {
			withNineVoters(t, seed+1, func(w *areaWorld, m *timings) {
				w.startPlayers(0, 0, m)
				backend := w.connect(continents.Regions[0])
				payers := map[string]*payer{"eu": w.payer("eu", "anna", backend), "ap": w.payer("ap", "anna", backend)}
				newcomers := make([]*payer, 21)
				for k := range newcomers {
					newcomers[k] = w.payer("ap", fmt.Sprint("newcomer-", k), backend)
				}
				firstCall := func(p *payer, before func()) {
					p.lobby = w.lobby(brandIn("ap"), w.connect(continents.Regions[0]))
					before()
					began := time.Now()
					if err := p.pay(); err != nil {
						t.Error(err)
					}
					m.add("first call", began)
				}
				w.keepPaying(10*time.Second, m, payers)
				m.report(w.t, "healthy", "eu", "ap")
				firstCall(newcomers[0], func() {
					w.cutNodes(w.network.Cut)
					w.running.Go(func() { w.keepPaying(time.Millisecond, m, payers) })
				})
				w.running.Wait()
				m.report(w.t, "as the cut begins", "eu", "ap", "first call")
				w.keepPaying(40*time.Second, m, payers)
				for _, p := range newcomers[1:] {
					firstCall(p, func() {})
				}
				m.report(w.t, "during the cut", "eu", "ap", "first call")
			})
		})
	}
}

func TestAreas_NearestVoterStandsInForTheHome(t *testing.T) {
	tier.CI(t)
	inBubble(t, func(t *testing.T) {
		withWorld(t, ClusterConfig{Areas: 2}, func(w *areaWorld) {
			leads := func(member int) func() error {
				return func() error {
					if !w.members[member].Node.Group(1).Leads() {
						return fmt.Errorf("%s does not lead shard 1", w.members[member].Name)
					}
					return nil
				}
			}
			w.await("the leader is at home", leads(0))
			wait.For(w.ctx, 30*time.Second) // a voter hands a shard over at most once a minute
			w.network.Down(w.members[0].Name)
			w.await("eu-central stands in for eu-west", leads(1))
		})
	})
}
