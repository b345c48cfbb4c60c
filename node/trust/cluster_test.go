package trust

import (
	"context"
	"crypto/rand"
	"fmt"
	"log/slog"
	"testing"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/node/trust/access"
	"github.com/edgereel/edgereel/node/trust/keystore"
	"github.com/edgereel/edgereel/node/trust/provision"
)

// trio is three voters with real folders, one registry and no network. The test runs their jobs.
type trio struct {
	Members

	t        *testing.T
	folder   provision.Folder
	registry *registry.Service
	nodes    map[string]*Service
	// passed moves all clocks, wrong that of one node.
	passed time.Duration
	wrong  map[string]time.Duration
}

func newTrio(t *testing.T) *trio {
	t.Helper()
	c := &trio{t: t, folder: provision.Folder(t.TempDir()), nodes: map[string]*Service{}, wrong: map[string]time.Duration{}}
	plan := provision.Plan{Cluster: "test", Shards: 1, Apart: true}
	for _, p := range c.Alive() {
		n := provision.Node{Peer: p}
		n.Config.Addresses = config.Addresses{Public: p.Public, Admin: "127.0.0.1:7500"}
		n.Config.Operators = []config.Operator{{ID: "acme", Jurisdiction: "MT"}}
		plan.Nodes = append(plan.Nodes, n)
	}
	_, err := provision.Prepare(c.folder, plan, time.Now())
	c.must(err)
	machine := registry.NewMachine()
	c.registry, err = registry.New(registry.Config{
		Node: "a", Voters: c.Voters(), Group: soleGroup{machine}, Machine: machine, Mesh: line{}, Now: time.Now, Rand: rand.Reader, Logger: slog.New(slog.DiscardHandler),
		Members: c.Voters,
		Rules:   func(context.Context, string) (uint32, error) { return registry.SupportedRules(), nil },
	})
	c.must(err)
	t.Cleanup(func() { c.must(c.registry.Close()) })
	c.must(c.registry.Opening(t.Context()))
	c.start(c.Voters()...)
	return c
}

func (c *trio) must(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}

func (*trio) Voters() []string { return []string{"a", "b", "c"} }

func (c *trio) Alive() (all []config.Peer) {
	for i, node := range c.Voters() {
		address := fmt.Sprint("127.0.0.1:", 7400+i)
		all = append(all, config.Peer{Node: node, Region: node, Mesh: address, Public: address})
	}
	return all
}

// start leaves nodes only what their disks have.
func (c *trio) start(nodes ...string) {
	c.t.Helper()
	for _, node := range nodes {
		cfg, err := config.LoadWith(c.folder.Config(node), nil)
		c.must(err)
		store, err := keystore.OpenForService(&cfg, func() time.Time { return time.Now().Add(c.passed + c.wrong[node]) }, nil)
		c.must(err)
		c.must(store.ReadIdentity())
		c.nodes[node] = &Service{Store: store, Registry: c.registry, Follows: func() bool { return true }, Members: c, Mesh: line{c, node}, Rand: rand.Reader}
		c.nodes[node].RaftVoters = c.Voters
		c.nodes[node].Trusts = access.NewPolicy(store, func(string) bool { return false }, slog.New(slog.DiscardHandler)).Trusts
	}
}

func (c *trio) view(node string) *keystore.View { return c.nodes[node].Store.View() }

// work runs each node's jobs once. As in a node, they may fail.
func (c *trio) work() {
	for _, node := range c.Voters() {
		s := c.nodes[node]
		c.must(s.takeFrom(c.registry.State()))
		_ = s.keep(c.t.Context())
		_ = s.renewal()(c.t.Context())
	}
}

// steps asks node a for a rotation, until it is done or clearly stuck.
func (c *trio) steps(kind string, between func()) (res *edgereelv1.RotateResponse) {
	c.t.Helper()
	for i := 0; i < 10 && !res.GetDone(); i++ {
		var err error
		res, err = c.nodes["a"].rotate(c.t.Context(), keystore.Event{}, &edgereelv1.RotateRequest{Kind: kind, Rotation: res.GetRotation()})
		c.must(err)
		between()
	}
	return res
}

func (c *trio) rotate(kind string) (id string) {
	c.t.Helper()
	res := c.steps(kind, c.work)
	if !res.GetDone() {
		c.t.Fatalf("the rotation of %s is stuck: %s", kind, res.GetProgress())
	}
	return res.GetKeyId()
}

type soleGroup struct{ *registry.Machine }

func (g soleGroup) Submit(_ context.Context, command []byte) ([]byte, error) { return g.Apply(command) }
func (soleGroup) AwaitLead(context.Context) error                            { return nil }
func (soleGroup) Voters() []string                                           { return []string{"a"} }
func (soleGroup) ResignTo(...string) error                                   { return nil }
func (soleGroup) Leads() bool                                                { return true }
func (soleGroup) Leader() string                                             { return "a" }

type line struct {
	to   *trio
	from string
}

func (l line) Call(ctx context.Context, node, _ string, body []byte) ([]byte, error) {
	return l.to.nodes[node].Serve(ctx, l.from, body)
}
