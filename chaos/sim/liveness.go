package sim

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/token"
	"github.com/edgereel/edgereel/audit/load"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/node/trust/provision"
)

// The visitors have a brand of their own. It has a minimum round time, and a jackpot that every
// round of winningGame wins.
const (
	visitorBrand = "visitors"
	winningGame  = "harbor-lines"
	minCycle     = 2500 * time.Millisecond
	retryPause   = 250 * time.Millisecond
)

// visitors are new players who make one call of each kind, to show that a cluster is live.
type visitors struct {
	// token is the brand's. It is empty until the brand exists.
	token string
	// observe, if set, adds a call to the history.
	observe func(client.Call)
	// serial numbers the players and their hosts.
	serial atomic.Int64
}

// callLimit is the time in which a call must succeed, with its retries, while a quorum can talk.
// It is 20 of the health polls that find a dead link, which ClusterConfig.Heartbeat slows down.
func (c *Cluster) callLimit() time.Duration { return 20 * max(time.Second, 2*c.cfg.Heartbeat) }

// createVisitorBrand does nothing if the brand exists.
func (c *Cluster) createVisitorBrand(ctx context.Context) (err error) {
	if c.visitors.token != "" {
		return nil
	}
	reach, err := c.Client(ctx, visitorBrand, c.members[0].Region, client.Config{})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, reach.Close()) }()
	pool := &edgereelv1.JackpotPool{Id: "sure", Currency: currency, Games: []string{winningGame}, Tiers: []*edgereelv1.JackpotTier{
		{Name: "sure", RatePpm: 10_000, SeedMinor: 1, OddsMinor: stakeMinor},
	}}
	for _, req := range []*edgereelv1.SetBrandRequest{
		{Operator: visitorBrand, Create: true, Area: c.lastArea(), Jurisdiction: new("test"), MinCycleMs: new(minCycle.Milliseconds())},
		{Operator: visitorBrand, Reason: "simulation", Jackpots: &edgereelv1.JackpotPools{Pools: []*edgereelv1.JackpotPool{pool}}},
	} {
		err := c.until(ctx, c.limit(), func() error {
			_, err := reach.Operator(c.operatorToken).SetBrand(ctx, req)
			return err
		})
		if err != nil {
			return fmt.Errorf("create the visitors' brand: %w", err)
		}
	}
	issuer, err := c.made.Tokens()
	if err == nil {
		c.visitors.token, err = issuer.Operator(visitorBrand, []string{token.RoleOperator}, provision.CertificateLife)
	}
	return err
}

// checkLiveness sends visitors to every running voter for at least the given time. It returns an
// error for each call that does not succeed within callLimit.
func (c *Cluster) checkLiveness(ctx context.Context, least time.Duration) error {
	errs, end := make([]error, len(c.members)), time.Now().Add(least)
	var all sync.WaitGroup
	for i, entry := range c.clientNodes() {
		if c.members[i].Node != nil {
			all.Go(func() { errs[i] = c.visitThrough(ctx, entry, end) })
		}
	}
	all.Wait()
	return errors.Join(errs...)
}

// visitThrough uses a client that knows only one node, and a wallet in every home region. With
// areas, two of them are enough.
func (c *Cluster) visitThrough(ctx context.Context, entry client.Node, end time.Time) error {
	link, err := c.clientTransport(fmt.Sprint("visitor-", c.visitors.serial.Add(1)), entry.Region)
	if err != nil {
		return err
	}
	reach, err := client.New(ctx, client.Config{Nodes: []client.Node{entry}, HTTP: link, Observe: c.visitors.observe})
	if err != nil {
		return err
	}
	homes := c.cfg.Regions[:min(c.cfg.Shards, len(c.cfg.Regions))]
	if c.cfg.Areas > 0 {
		homes = slices.Compact([]string{c.cfg.Regions[0], entry.Region})
	}
	errs := make([]error, len(homes))
	var all sync.WaitGroup
	for i, home := range homes {
		all.Go(func() {
			for more := true; more && errs[i] == nil; more = time.Now().Before(end) {
				v := &visit{client: reach, casino: reach.Operator(c.visitors.token), home: home, player: fmt.Sprint("visitor-", c.visitors.serial.Add(1))}
				if err := v.run(ctx, c.callLimit()); err != nil {
					errs[i] = fmt.Errorf("at %s, for a wallet in %s: %w", entry.Name, home, err)
				}
			}
		})
	}
	all.Wait()
	return errors.Join(append(errs, reach.Close())...)
}

// visit is one player's calls. Each method can be repeated after an error.
type visit struct {
	client       *client.Client
	casino       *client.Operator
	player, home string
	// mayLose is true if the brand has no jackpot that every round wins.
	mayLose bool

	wallet, token string
	session       *client.Session
}

type visitStep struct {
	name  string
	pause time.Duration
	call  func(context.Context) error
}

func (v *visit) steps() []visitStep {
	return []visitStep{
		{"a new wallet", 0, v.open},
		{"a deposit", 0, v.deposit},
		{"a launch", 0, v.launch},
		{"a session", 0, v.sit},
		{"a jackpot win", 0, v.win},
		{"the next spin", minCycle, v.win},
		{"closing the session", 0, v.leave},
		{"a block", 0, v.block},
	}
}

func (v *visit) run(ctx context.Context, limit time.Duration) error {
	for _, step := range v.steps() {
		wait.For(ctx, step.pause)
		bounded, cancel := context.WithTimeout(ctx, limit)
		first := step.call(bounded)
		err := first
		for err != nil && wait.For(bounded, retryPause) {
			err = step.call(bounded)
		}
		cancel()
		if err != nil {
			return fmt.Errorf("%s did not succeed within %s, although a quorum could talk: first %w, and last %w", step.name, limit, first, err)
		}
	}
	return nil
}

func (v *visit) open(ctx context.Context) error {
	opened, err := v.casino.OpenWallet(ctx, &edgereelv1.OpenWalletRequest{Player: v.player, Currency: currency, HomeRegion: v.home})
	v.wallet = opened.GetWallet().GetWallet()
	return err
}

func (v *visit) deposit(ctx context.Context) error {
	return load.Deposit(ctx, v.casino, v.wallet, v.player, currency, fundsMinor)
}

func (v *visit) launch(ctx context.Context) error {
	launched, err := v.casino.Launch(ctx, &edgereelv1.LaunchRequest{Player: v.player, Currency: currency, Game: winningGame, Mode: "real"})
	if err != nil {
		return err
	}
	_, code, _ := strings.Cut(launched.GetUrl(), "#code=")
	access, err := v.client.Redeem(ctx, code, "redeemed-by-the-"+v.player)
	v.token = access.GetToken()
	return err
}

func (v *visit) sit(ctx context.Context) (err error) {
	v.session, err = v.client.Player(v.token, v.wallet).Sit(ctx, winningGame, v.player)
	return err
}

func (v *visit) win(ctx context.Context) (err error) {
	var played *edgereelv1.PlayResponse
	if v.session.Pending() {
		played, err = v.session.Settle(ctx)
	} else {
		played, err = v.session.Play(ctx, client.Bet{Mode: "base", StakeMinor: stakeMinor})
	}
	if err == nil && !v.mayLose && played.GetJackpot().GetPrizeMinor() == 0 {
		return errors.New("the round won no prize")
	}
	return err
}

func (v *visit) leave(ctx context.Context) error {
	_, err := v.session.Close(ctx)
	return err
}

func (v *visit) block(ctx context.Context) error {
	_, err := v.casino.BlockPlayer(ctx, &edgereelv1.BlockPlayerRequest{Player: v.player, Key: v.player, Person: "support", Reason: "simulation"})
	return err
}
