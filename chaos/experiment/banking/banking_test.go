package banking_test

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/audit/history"
	"github.com/edgereel/edgereel/audit/load"
	"github.com/edgereel/edgereel/chaos/experiment/banking"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/games"
	"github.com/edgereel/edgereel/node"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/trust/provision"
	"github.com/edgereel/edgereel/testkit/loopback"
	"github.com/edgereel/edgereel/testkit/nodes"
	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/testkit/tier"
)

const fundsMinor = 100

// bank is a cluster of three voters with funded wallets. mu guards seen.
type bank struct {
	*testing.T
	cfg      banking.Config
	made     *provision.Cluster
	configs  []config.Config
	voters   []*nodes.Node
	operator *client.Operator

	mu sync.Mutex
	// seen counts the records by kind and error code.
	seen map[string]int
}

func (b *bank) must(err error) {
	if b.Helper(); err != nil {
		b.Fatal(err)
	}
}

func newBank(t *testing.T) *bank {
	b := &bank{T: t, seen: map[string]int{}}
	plan := provision.Plan{Cluster: "bank", Shards: 1, SlotsPerShard: 2}
	for i, name := range []string{"eu", "us", "ap"} {
		at := fmt.Sprintf("127.0.0.1:%d", 7000+i)
		b.cfg.Client.Nodes = append(b.cfg.Client.Nodes, client.Node{Name: name, Region: name, Address: at})
		settings := config.Config{Operators: []config.Operator{{ID: "acme", Jurisdiction: "test"}}, Raft: config.Raft{HeartbeatMS: 1000}}
		settings.Addresses = config.Addresses{Public: at, Admin: fmt.Sprintf("127.0.0.1:%d", 8000+i)}
		plan.Nodes = append(plan.Nodes, provision.Node{Peer: config.Peer{Node: name, Region: name, Mesh: at, Public: at}, Config: settings})
	}
	var err error
	b.made, err = provision.Prepare(provision.Folder(t.TempDir()), plan, time.Now())
	b.must(err)
	for _, n := range b.cfg.Client.Nodes {
		cfg, err := config.LoadWith(b.made.Config(n.Name), nil)
		b.must(err)
		b.configs = append(b.configs, cfg)
	}
	b.voters = b.start(b.configs...)
	nodes.AwaitReady(t, b.voters[0].Node, b.voters[1].Node, b.voters[2].Node)
	b.cfg.Client.CA, b.cfg.OperatorToken, b.cfg.Currency = b.made.Roots(), b.token("operator"), "EUR"
	c, err := client.New(loopback.Context(t), b.cfg.Client)
	b.must(err)
	t.Cleanup(func() { c.Close() })
	b.cfg.Seats, err = load.OpenSeats(t.Context(), c, b.cfg.OperatorToken, 2, load.OpenConfig{Currency: "EUR", HomeRegions: []string{"eu"}, AmountMinor: fundsMinor, TTLSeconds: 3600})
	b.must(err)
	b.operator, b.cfg.Payable = c.Operator(b.token("operator", "admin")), b.cfg.Seats
	b.cfg.Record = func(r history.Record) {
		b.mu.Lock()
		defer b.mu.Unlock()
		b.seen[r.Kind+" "+r.Code]++
	}
	return b
}

func (b *bank) start(configs ...config.Config) []*nodes.Node {
	return nodes.Launcher{Options: func(opts *node.Options) { opts.Games = []games.Game{} }}.Start(b.T, configs...)
}

func (b *bank) token(roles ...string) string {
	issuer, err := b.made.Tokens()
	b.must(err)
	text, err := issuer.Operator("acme", roles, time.Hour)
	b.must(err)
	return text
}

// await waits until there are at least count records of a kind without an error code.
func (b *bank) await(count int, kind string) {
	b.Helper()
	poll.Schedule{Limit: time.Minute, Interval: 20 * time.Millisecond}.Until(b.T, kind, func() bool {
		b.mu.Lock()
		defer b.mu.Unlock()
		return b.seen[kind+" "] >= count
	})
}

// run works for as long as meanwhile does, and checks that no balance has changed.
func (b *bank) run(meanwhile func()) {
	b.Helper()
	clear(b.seen)
	ctx, stop := context.WithCancel(loopback.Context(b.T))
	defer stop()
	done := make(chan error, 1)
	go func() { done <- banking.Run(ctx, b.cfg) }()
	meanwhile()
	b.await(20, history.KindRead)
	stop()
	b.must(<-done)
	for _, seat := range b.cfg.Seats {
		if got, err := b.operator.GetWallet(b.Context(), seat.Wallet, false); err != nil || got.GetWallet().GetBalanceMinor() != fundsMinor {
			b.Errorf("%s has %d after %v: %v", seat.Player, got.GetWallet().GetBalanceMinor(), b.seen, err)
		}
	}
}

func TestRun_PaysBackAfterAnOutage(t *testing.T) {
	tier.CI(t)
	loopback.Simulate(t, func(t *testing.T) {
		b := newBank(t)
		b.cfg.Client.Budget = time.Second
		b.run(func() {
			b.await(1, history.KindWithdraw)
			for _, voter := range b.voters[1:] {
				b.must(voter.Close())
			}
			<-time.After(8 * b.cfg.Client.Budget)
			b.start(b.configs[1:]...)
			b.await(15, history.KindWithdraw)
		})
	})
}

func TestRun_OnlyReadsIfItCannotWithdraw(t *testing.T) {
	tier.CI(t)
	loopback.Simulate(t, func(t *testing.T) {
		b := newBank(t)
		_, err := b.operator.SetBrand(t.Context(), &edgereelv1.SetBrandRequest{Operator: "acme", SecondApprover: new(true), Reason: "test"})
		b.must(err)
		for role, code := range map[string]string{"operator": "second_approver_required", "auditor": "wrong_role"} {
			b.cfg.OperatorToken = b.token(role)
			b.run(func() { b.await(60, history.KindRead) })
			if b.seen["withdraw "+code] != len(b.cfg.Payable) || b.seen["deposit "] != 0 {
				t.Errorf("each cashier should stop at %s: %v", code, b.seen)
			}
		}
	})
}
