package node_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edgereel/edgereel/games"
	"github.com/edgereel/edgereel/node"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/telemetry"
	"github.com/edgereel/edgereel/testkit/nodes"
	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/transport"
	"github.com/edgereel/edgereel/transport/simnet"
)

// kube-proxy deletes conntrack entries of the old pod only once the new pod is ready.
func TestReadiness_VoterBehindStaleConntrack(t *testing.T) {
	withPods(t, 3, func(t *testing.T, p *pods) {
		p.start(t, 0, 1, 2)
		p.await(t, 2, http.StatusOK, "")
		<-time.After(3 * time.Second) // both peers have a flow to it by now
		must(t, p.nodes[2].Close())
		p.network.SetForwarder(p.configs[2].Node, simnet.Stale)
		p.start(t, 2)
		p.await(t, 2, http.StatusOK, "")

		// Ready still means that the next voter may stop: this one completes the quorum.
		must(t, p.nodes[0].Close())
		<-time.After(2 * time.Second) // longer than any lease
		p.await(t, 1, http.StatusOK, "")
		p.await(t, 2, http.StatusOK, "")
		must(t, p.nodes[1].Close())
		p.await(t, 2, http.StatusServiceUnavailable, "no leader")
	})
}

func TestEligibility_OneBlockedPeerDeposesNobody(t *testing.T) {
	withPods(t, 3, func(t *testing.T, p *pods) {
		p.start(t, 0, 1)
		<-time.After(time.Second)
		p.network.SetForwarder(p.configs[0].Node, simnet.Stale) // only node 1 has a flow yet
		p.start(t, 2)
		p.await(t, 0, http.StatusOK, "")
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
		defer cancel()
		for _, n := range p.nodes[1:] {
			must(t, n.Group(1).GiveTo(ctx, p.configs[0].Node))
		}
		<-time.After(time.Second)
		before := p.nodes[0].Group(1).Status()
		<-time.After(10 * time.Second)
		if !strings.Contains(p.logs[0].String(), `"voters":["us-east-1"]`) {
			t.Errorf("the blocked peer is not logged:\n%s", p.logs[0])
		}
		for _, n := range p.nodes {
			if now := n.Group(1).Status(); now.Leader != p.configs[0].Node || now.Term != before.Term {
				t.Errorf("%q leads in term %d, and before %q in term %d", now.Leader, now.Term, before.Leader, before.Term)
			}
		}
	})
}

func TestReadiness_EdgeNeedsALeader(t *testing.T) {
	withPods(t, 1, func(t *testing.T, p *pods) {
		const edge = 2
		p.network.SetForwarder(p.configs[edge].Node, simnet.Dropping) // being reached must not matter
		p.start(t, edge)
		if code, body := p.probe(edge); code != http.StatusServiceUnavailable {
			t.Fatalf("an edge that has just started: %d %s", code, body)
		}
		p.await(t, edge, http.StatusServiceUnavailable, "no response from that address")
		if !strings.Contains(p.logs[edge].String(), "is not ready") {
			t.Errorf("no warning in the log:\n%s", p.logs[edge])
		}
		p.start(t, 0)
		p.await(t, edge, http.StatusOK, "")
		must(t, p.nodes[0].Group(1).Close())
		p.await(t, edge, http.StatusServiceUnavailable, "eu-west-1 does not lead")
	})
}

func TestReadiness_EdgeWithAnotherCA(t *testing.T) {
	withPods(t, 1, func(t *testing.T, p *pods) {
		cfg := &p.configs[1]
		id := transport.Identity{Cluster: cluster1, Region: cfg.Region, Node: cfg.Node, Role: transport.RoleNode}
		p.issue(t, newAuthority(t), filepath.Dir(cfg.Identity.CA), id, time.Hour)
		p.start(t, 0, 1, 2)
		p.await(t, 2, http.StatusOK, "")
		p.await(t, 1, http.StatusServiceUnavailable, "certificate")
	})
}

// pods are three nodes with one shard, each behind a forwarder, in virtual time.
type pods struct {
	*layout
	network *simnet.Network
	nodes   []*node.Node
	ready   []http.Handler
	logs    []*nodes.Log
	games   []games.Game // built in; the default is none
	binary  string       // if set, the nodes record their digests
	options func(*node.Options)
}

// withPods makes the first nodes voters and the others edges. It starts none.
func withPods(t *testing.T, voters int, test func(*testing.T, *pods)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		p := &pods{network: nodes.NewNetwork(t, rand.New(rand.NewPCG(1, 2)))}
		p.nodes, p.ready, p.logs = make([]*node.Node, 3), make([]http.Handler, 3), make([]*nodes.Log, 3)
		p.layout = newLayout(t, func(i int, cfg *config.Config) {
			for j := range cfg.Peers {
				addr := fmt.Sprintf("%s:%d", p.network.AddHost(cfg.Peers[j].Node), nodes.Port)
				cfg.Peers[j].Mesh, cfg.Peers[j].Public = addr, addr
			}
			cfg.Addresses.Mesh, cfg.Addresses.Public = cfg.Peers[i].Mesh, cfg.Peers[i].Public
			cfg.Shards = []config.Shard{{ID: 1, Home: "eu-west", Voters: cfg.Shards[0].Voters[:voters]}}
			if i >= voters {
				cfg.Roles = []config.Role{config.RoleEdge}
			}
			p.network.SetForwarder(cfg.Node, simnet.Forwarding)
		})
		test(t, p)
	})
}

func (p *pods) start(t *testing.T, indexes ...int) {
	t.Helper()
	launcher := nodes.Launcher{
		Network:   p.network,
		Telemetry: func(cfg *telemetry.Config) { cfg.LogLevel = "warn" },
		Options: func(opts *node.Options) {
			opts.Games, opts.Binary = append([]games.Game{}, p.games...), p.binary
			if p.options != nil {
				p.options(opts)
			}
		},
	}
	for _, i := range indexes {
		n := launcher.Start(t, p.configs[i])[0]
		p.nodes[i], p.ready[i], p.logs[i] = n.Node, n.Telemetry.AdminMux(), n.Log
	}
}

func (p *pods) probe(i int) (code int, body string) {
	response := httptest.NewRecorder()
	p.ready[i].ServeHTTP(response, httptest.NewRequestWithContext(context.Background(), http.MethodGet, "/healthz/ready", nil))
	return response.Code, response.Body.String()
}

// await allows a node ten virtual seconds to give a response to the readiness probe.
func (p *pods) await(t *testing.T, i, want int, reason string) {
	t.Helper()
	poll.Schedule{Limit: 10 * time.Second, Interval: 100 * time.Millisecond}.NoError(t, fmt.Sprint("the probe of node ", i), func() error {
		if code, body := p.probe(i); code != want || !strings.Contains(body, reason) {
			return fmt.Errorf("got %d %s, want %d %q", code, body, want, reason)
		}
		return nil
	})
}
