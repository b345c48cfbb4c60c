package e2e

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/audit/history"
	"github.com/edgereel/edgereel/audit/load"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/cmd/internal/clusterfile"
	"github.com/edgereel/edgereel/internal/wait"
)

const kubePlayerCount = 12

// kubePlayers is a casino that keeps the CA certificate, addresses and token of the installation.
type kubePlayers struct {
	config client.Config
	token  string
	// wallets has one wallet for each player, and then one for visits.
	wallets            []string
	stop, closeHistory func()
	// rounds counts the rounds of each player. It is empty while they are stopped.
	rounds []atomic.Int64
	steps  atomic.Int64

	mu          sync.Mutex
	longestWait time.Duration
}

func (c *kubeCluster) openWallets() {
	file, err := clusterfile.Read(filepath.Join(c.tools.home, "prod", "cluster.json"))
	c.must(err)
	p := &kubePlayers{token: c.run("edgereel cluster issue-token acme --role operator 2>/dev/null | tr -d '\\n'")}
	p.config, err = file.ClientConfig()
	c.must(err)
	log, err := os.Create(filepath.Join(c.tools.home, "history.jsonl"))
	c.must(err)
	writer := history.NewWriter(log)
	recorder := load.NewRecorder(writer.Write)
	p.closeHistory = sync.OnceFunc(func() {
		recorder.Flush()
		c.must(errors.Join(writer.Close(), log.Close()))
	})
	c.t.Cleanup(p.closeHistory)
	p.config.Budget = 2 * time.Minute
	p.config.Observe = func(call client.Call) {
		recorder.Observe(call)
		if call.Kind == "play" {
			p.mu.Lock()
			defer p.mu.Unlock()
			p.longestWait = max(p.longestWait, call.Ended.Sub(call.Began))
		}
	}
	c.players = p

	office := c.connect()
	defer office.Close()
	operator := office.Operator(p.token)
	for i := range kubePlayerCount + 1 {
		opened, err := operator.OpenWallet(c.t.Context(), &edgereelv1.OpenWalletRequest{Player: fmt.Sprint("player-", i), Currency: "EUR", HomeRegion: kubeRegions[i%3]})
		c.must(err)
		p.wallets = append(p.wallets, opened.GetWallet().GetWallet())
		_, err = operator.Deposit(c.t.Context(), &edgereelv1.DepositRequest{Wallet: p.wallets[i], TransactionId: fmt.Sprint("first-", i), AmountMinor: 10_000_000, Currency: "EUR"})
		c.must(err)
	}
}

// connect returns a client of the given nodes, or of all nodes.
func (c *kubeCluster) connect(nodes ...string) *client.Client {
	cfg := c.players.config
	cfg.Nodes = slices.DeleteFunc(slices.Clone(cfg.Nodes), func(n client.Node) bool { return len(nodes) > 0 && !slices.Contains(nodes, n.Name) })
	connected, err := client.New(c.t.Context(), cfg)
	c.must(err)
	return connected
}

func (c *kubeCluster) playerToken(through *client.Client, player int) string {
	issued, err := through.Operator(c.players.token).IssuePlayerToken(c.t.Context(),
		&edgereelv1.IssuePlayerTokenRequest{Player: fmt.Sprint("player-", player), Wallet: c.players.wallets[player], TtlSeconds: 3600})
	c.must(err)
	return issued.GetToken()
}

// startPlayers starts players who know all nodes, and as many who know only the edges.
func (c *kubeCluster) startPlayers() {
	p, clients := c.players, []*client.Client{c.connect(), c.connect("eu-e1", "eu-e2", "eu-e3")}
	playing, cancel := context.WithCancel(c.t.Context())
	var running sync.WaitGroup
	p.rounds = make([]atomic.Int64, kubePlayerCount)
	p.stop = sync.OnceFunc(func() {
		cancel()
		running.Wait()
		p.rounds = nil
		for _, connected := range clients {
			connected.Close()
		}
	})
	c.t.Cleanup(p.stop)
	for i := range kubePlayerCount {
		player := clients[i%2].Player(c.playerToken(clients[0], i), p.wallets[i])
		running.Go(func() {
			err := p.play(c.t.Context(), player, func() bool {
				p.rounds[i].Add(1)
				return wait.For(playing, 500*time.Millisecond)
			})
			if err != nil && c.t.Context().Err() == nil {
				c.t.Errorf("player %d: %v", i, err)
			}
		})
	}
}

// play plays one session. After each round, it asks whether to play another.
func (p *kubePlayers) play(ctx context.Context, player *client.Player, another func() bool) error {
	session, err := player.Sit(ctx, "comet-spins", "kubernetes")
	if err != nil {
		return err
	}
	for open, more := false, true; more; more = open || another() {
		bet := client.Bet{Mode: "base", StakeMinor: 100, Action: 1}
		if open {
			bet = client.Bet{Action: 1}
		}
		step, err := session.Play(ctx, bet)
		if err != nil {
			return err
		}
		p.steps.Add(1)
		open = step.GetRoundOpen()
	}
	_, err = session.Close(ctx)
	return err
}

// visit plays ten rounds through one node.
func (c *kubeCluster) visit(node string) {
	connected, rounds := c.connect(node), 0
	defer connected.Close()
	player := connected.Player(c.playerToken(connected, kubePlayerCount), c.players.wallets[kubePlayerCount])
	c.must(c.players.play(c.t.Context(), player, func() bool {
		rounds++
		return rounds < 10
	}))
}

// awaitPlay waits until every running player has played a new round. It returns the longest wait
// for a step since the previous call.
func (c *kubeCluster) awaitPlay() (longest time.Duration) {
	p := c.players
	if p == nil {
		return 0
	}
	before := make([]int64, len(p.rounds))
	for i := range before {
		before[i] = p.rounds[i].Load()
	}
	c.await(func() error {
		for i := range before {
			if p.rounds[i].Load() < before[i]+2 {
				return fmt.Errorf("player %d is stalled", i)
			}
		}
		return nil
	})
	p.mu.Lock()
	defer p.mu.Unlock()
	longest, p.longestWait = p.longestWait, 0
	return longest
}

// awaitRefusal tries to open a wallet until the cluster refuses with the code. It must never succeed.
func (c *kubeCluster) awaitRefusal(code string) {
	cfg := c.players.config
	cfg.Observe, cfg.Budget = nil, 5*time.Second
	office, err := client.New(c.t.Context(), cfg)
	c.must(err)
	defer office.Close()
	c.await(func() error {
		_, err := office.Operator(c.players.token).OpenWallet(c.t.Context(), &edgereelv1.OpenWalletRequest{Player: "newcomer", Currency: "EUR", HomeRegion: "eu"})
		if err == nil {
			c.t.Fatal("the cluster has opened a wallet")
		}
		if client.CodeOf(err) == code {
			return nil
		}
		return err
	})
}
