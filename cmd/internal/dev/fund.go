package dev

import (
	"context"
	"crypto/ed25519"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/edgereel/edgereel/api/dsse"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/token"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/cmd/internal/clusterfile"
	"github.com/edgereel/edgereel/node/gateway"
	"github.com/edgereel/edgereel/node/seamless/sandbox"
)

const (
	// fundingMinor is what each demo player starts with: 1,000.00 EUR.
	fundingMinor = 100_000
	// tokenLife is the lifetime of the demo tokens. It only has to outlast a typical
	// run, because every start issues new tokens.
	tokenLife = 7 * 24 * time.Hour
	// codeKeyExpired is the error code for reusing a transaction ID that is months
	// old. The demo deposits have fixed IDs, so it means that an earlier run funded
	// the player.
	codeKeyExpired = "key_expired"
	// codeKeyExists and codeKeyRevoked mean that an earlier run added the studio key.
	codeKeyExists  = "key_exists"
	codeKeyRevoked = "key_revoked"
)

// fund opens and funds the demo wallets. It uses fixed transaction IDs, so a restart
// does not deposit again.
func (c *cluster) fund(ctx context.Context) error {
	issuer, err := c.l.Tokens()
	if err != nil {
		return err
	}
	if c.file.OperatorToken, err = issuer.Operator(c.brand(), gateway.AllRoles(), tokenLife); err != nil {
		return fmt.Errorf("issue operator token: %w", err)
	}
	if c.operatorOnlyToken, err = issuer.Operator(c.brand(), []string{token.RoleOperator}, tokenLife); err != nil {
		return fmt.Errorf("issue operator token: %w", err)
	}
	if err := c.openClient(ctx); err != nil {
		return err
	}
	if c.brand() != operatorID {
		if err := c.createSeamlessBrand(ctx, issuer); err != nil {
			return err
		}
	}
	err = c.fundPlayers(ctx, issuer)
	if code := client.CodeOf(err); code == "signature_missing" || code == "wrong_network" {
		err = c.withoutAccessPolicy(ctx, func() error { return c.fundPlayers(ctx, issuer) })
	}
	if err != nil {
		return err
	}
	if err := c.openStudio(ctx); err != nil {
		return err
	}
	c.findGames(ctx)
	return c.addJackpot(ctx)
}

// demoPlayer is a player of the cluster file. Only a seamless brand uses casinoToken.
type demoPlayer struct{ id, region, currency, casinoToken string }

func (s site) demoPlayer() demoPlayer {
	return demoPlayer{s.player, s.region, currency, sandbox.Token(s.player, currency)}
}

func (c *cluster) demoPlayers() (players []demoPlayer) {
	if c.o.Wallet.URL != "" {
		return []demoPlayer{c.o.Wallet.player()}
	}
	for _, s := range sites {
		players = append(players, s.demoPlayer())
	}
	return players
}

func (c *cluster) fundPlayers(ctx context.Context, issuer token.Issuer) error {
	players := c.demoPlayers()
	c.file.Players = make([]clusterfile.Player, len(players))
	failures := make([]error, len(players))
	var work sync.WaitGroup
	for i, p := range players {
		work.Go(func() {
			wallet, err := fundOne(ctx, c.client.Operator(c.file.OperatorToken), p)
			if err != nil {
				failures[i] = fmt.Errorf("fund %s: %w", p.id, err)
				return
			}
			token, err := issuer.Player(c.brand(), p.id, wallet, tokenLife)
			if err != nil {
				failures[i] = fmt.Errorf("issue token of %s: %w", p.id, err)
				return
			}
			c.file.Players[i] = clusterfile.Player{Player: p.id, Wallet: wallet, Token: token}
		})
	}
	work.Wait()
	return errors.Join(failures...)
}

// openStudio registers the dev cluster's signing key with the studio that owns the
// built-in games. It is idempotent.
func (c *cluster) openStudio(ctx context.Context) error {
	private, err := dsse.ReadPrivate(c.l.studioKey())
	if err != nil {
		return err
	}
	public, _ := private.Public().(ed25519.PublicKey)
	_, err = c.client.Studio(c.file.OperatorToken).AddKey(ctx, &edgereelv1.AddStudioKeyRequest{
		Studio: studioID, PublicKey: public, Person: "dev", Reason: "key of this folder",
	})
	// The user may have revoked the key as an experiment. Start anyway.
	if code := client.CodeOf(err); err != nil && code != codeKeyExists && code != codeKeyRevoked {
		return fmt.Errorf("add the studio's key: %w", err)
	}
	c.file.Studio, c.file.StudioKey = studioID, c.l.studioKey()
	return c.awaitReleases(ctx)
}

// awaitReleases waits until the release registry lists the built-in games on every
// node. The registry's first leader adds them.
func (c *cluster) awaitReleases(ctx context.Context) error {
	tick := time.NewTicker(50 * time.Millisecond)
	defer tick.Stop()
	for {
		err := c.lookForReleases(ctx)
		if err == nil {
			return nil
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			return errors.Join(context.Cause(ctx), err)
		}
	}
}

func (c *cluster) lookForReleases(ctx context.Context) error {
	found, err := c.client.Studio(c.file.OperatorToken).Releases(ctx, "")
	if err != nil {
		return err
	}
	if len(found.GetReleases()) == 0 {
		return errors.New("the registry knows no games")
	}
	for _, s := range sites {
		node, err := c.client.Node(s.node, c.file.OperatorToken)
		if err != nil {
			return err
		}
		status, err := node.Status(ctx)
		if err != nil {
			return err
		}
		if at := status.GetRegistry().GetRegistrySeq(); at < found.GetRegistrySeq() {
			return fmt.Errorf("%s is at registry sequence %d of %d", s.node, at, found.GetRegistrySeq())
		}
	}
	return nil
}

func (c *cluster) openClient(ctx context.Context) error {
	var nodes []client.Node
	for i, s := range sites {
		nodes = append(nodes, client.Node{Name: s.node, Region: s.region, Address: c.l.public(i)})
	}
	var err error
	// On a busy machine, the first elections can outlast a client's default budget.
	if c.client, err = client.New(ctx, client.Config{Nodes: nodes, CA: c.l.Roots(), Budget: c.o.ReadyTimeout}); err != nil {
		return fmt.Errorf("reach the nodes: %w", err)
	}
	return nil
}

func fundOne(ctx context.Context, operator *client.Operator, p demoPlayer) (wallet string, err error) {
	opened, err := operator.OpenWallet(ctx, &edgereelv1.OpenWalletRequest{
		Player: p.id, Currency: p.currency, HomeRegion: p.region,
	})
	if err != nil {
		return "", err
	}
	wallet = opened.GetWallet().GetWallet()
	if opened.GetWallet().GetSeamless() { // the casino has the money
		return wallet, storeCasinoToken(ctx, operator, p, wallet)
	}
	_, err = operator.Deposit(ctx, &edgereelv1.DepositRequest{
		Wallet: wallet, TransactionId: "dev-funding-" + p.id,
		AmountMinor: fundingMinor, Currency: currency, Reason: "demo funds",
	})
	if err != nil && client.CodeOf(err) != codeKeyExpired {
		return "", err
	}
	return wallet, nil
}

// findGames fetches the game IDs for the startup guide. On error the guide shows a
// placeholder.
func (c *cluster) findGames(ctx context.Context) {
	first := c.file.Players[0]
	list, err := c.client.Player(first.Token, first.Wallet).ListGames(ctx)
	if err != nil {
		return
	}
	for _, g := range list.GetGames() {
		if g.GetEnabled() {
			c.games = append(c.games, g.GetId())
		}
	}
}
