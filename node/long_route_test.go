package node_test

import (
	"context"
	"fmt"
	"net/http"
	"sync"
	"testing"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/testkit/tier"
	"github.com/edgereel/edgereel/transport/simnet/continents"
)

// longRoute is the longest round trip between nodes that the manual allows.
const longRoute = 600 * time.Millisecond

// setRoutes gives all links one round trip, and the loss and jitter of the profile continents.
func (p *pods) setRoutes(rtt time.Duration) {
	path := continents.Path(0, 1)
	path.Delay = rtt / 2
	for a := range p.configs {
		for b := range a {
			p.network.SetLink(p.configs[a].Node, p.configs[b].Node, path)
		}
	}
}

func regionsApart(rtt time.Duration) func(*pods) {
	return func(p *pods) {
		threeRegions(p)
		p.setRoutes(rtt)
	}
}

// visit takes a new player through every kind of call, each within the client's default budget.
func visit(ctx context.Context, c *client.Client, operatorToken, name, home string) error {
	ops, id := c.Operator(operatorToken), ""
	for _, currency := range []string{"GBP", "EUR"} { // two wallets share their limits
		opened, err := ops.OpenWallet(ctx, &edgereelv1.OpenWalletRequest{Player: name, Currency: currency, HomeRegion: map[string]string{"GBP": "us-east", "EUR": home}[currency]})
		if err != nil {
			return fmt.Errorf("open a wallet in %s: %w", currency, err)
		}
		id = opened.GetWallet().GetWallet()
	}
	if _, err := ops.Deposit(ctx, &edgereelv1.DepositRequest{Wallet: id, TransactionId: name, AmountMinor: startingMinor, Currency: "EUR"}); err != nil {
		return fmt.Errorf("deposit: %w", err)
	}
	if _, err := ops.Launch(ctx, realLaunch(name, tableGame)); err != nil {
		return fmt.Errorf("launch: %w", err)
	}
	issued, err := ops.IssuePlayerToken(ctx, &edgereelv1.IssuePlayerTokenRequest{Player: name, Wallet: id, TtlSeconds: 900})
	if err != nil {
		return fmt.Errorf("issue a token: %w", err)
	}
	session, err := c.Player(issued.GetToken(), id).Sit(ctx, tableGame, "luck")
	if err != nil {
		return fmt.Errorf("open a session: %w", err)
	}
	won, err := session.Play(ctx, client.Bet{Mode: "base", StakeMinor: 100})
	if err != nil {
		return fmt.Errorf("spin: %w", err)
	}
	blocked, err := ops.BlockPlayer(ctx, &edgereelv1.BlockPlayerRequest{Player: name, Key: name, Person: "ann", Reason: "test"})
	if err != nil {
		return fmt.Errorf("block: %w", err)
	}
	if won.GetJackpot().GetPrizeMinor() == 0 || len(blocked.GetWallets()) != 2 {
		return fmt.Errorf("the spin returned {%v}, and the block {%v}", won, blocked)
	}
	return nil
}

// visitAt sends a player from each region to each of the nodes.
func (c *potCluster) visitAt(nodes ...int) {
	c.Helper()
	var visits sync.WaitGroup
	for _, via := range nodes {
		for _, home := range regions() {
			c.via, c.players = via, c.players+1
			own, bearer, name := c.goClient(), c.operator("acme"), fmt.Sprint("player-", c.players)
			visits.Go(func() {
				if err := visit(c.Context(), own, bearer, name, home); err != nil {
					c.Errorf("%s from %s at node %d: %v", name, home, via, err)
				}
			})
		}
	}
	visits.Wait()
}

// awaitWins waits until each player has won a jackpot, which needs their shard and the registry.
func (c *potCluster) awaitWins(event string, limit time.Duration, players []*potPlayer) {
	c.Helper()
	began := time.Now()
	var spins sync.WaitGroup
	for _, p := range players {
		req, plays := p.next(), p.plays()
		spins.Go(func() {
			for ; ; <-time.After(100 * time.Millisecond) {
				res, err := plays.Play(c.Context(), req)
				if time.Since(began) > limit {
					c.Errorf("%s: %s has no prize after %s: %v", event, p.name, limit, err)
					return
				}
				if res.GetJackpot().GetPrizeMinor() > 0 {
					return
				}
			}
		})
	}
	spins.Wait()
	c.Logf("%s: all winners are paid after %s", event, time.Since(began))
}

func TestLongRoute_PlayContinuesWithARegionDown(t *testing.T) {
	tier.CI(t)
	for _, before := range []time.Duration{10 * time.Millisecond, longRoute, 210 * time.Millisecond}[:tier.Size(2, 3)] {
		t.Run(fmt.Sprint("founded at ", before), func(t *testing.T) {
			withPots(t, regionsApart(before), func(c *potCluster) {
				c.setPools("acme", certainGold())
				var players []*potPlayer
				for _, home := range regions() {
					players = append(players, c.newPlayer("acme", home, tableGame))
				}
				<-time.After(15 * time.Second) // the timeouts settle on the old route
				c.until("eu-west leads its shard", func() (any, bool) { return c.nodes[0].Group(1).Leader(), c.nodes[0].Group(1).Leads() })

				c.setRoutes(longRoute)
				c.kill(0)
				c.awaitWins("failover", 30*time.Second, players)
				c.visitAt(1, 2)

				c.kill(1)
				c.revive(1)
				c.awaitWins("restart", 30*time.Second, players)

				c.revive(0)
				poll.Schedule{Limit: time.Minute, Interval: time.Second}.Until(c.T, "eu-west is ready and leads again", func() bool {
					code, _ := c.probe(0)
					return code == http.StatusOK && c.nodes[0].Group(1).Leads()
				})
				c.via = 0
				c.awaitWins("return", 15*time.Second, players)
				c.visitAt(0)
			})
		})
	}
}
