package dev

import (
	"context"
	"errors"
	"fmt"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/games"
)

// demoPool adds 3.2% to the built-in games, whose best play returns up to 96.7%. At the page's
// default stake of 0.10 EUR, one round in 60 wins the mini pot, and the grand pot gains a cent in ten.
func demoPool() *edgereelv1.JackpotPool {
	pool := &edgereelv1.JackpotPool{Id: "demo", Currency: currency, Tiers: []*edgereelv1.JackpotTier{
		{Name: "mini", RatePpm: 1_500, SeedMinor: 12, OddsMinor: 600},
		{Name: "grand", RatePpm: 10_000, SeedMinor: 50_000, OddsMinor: 100_000_000},
	}}
	for _, game := range games.All() {
		pool.Games = append(pool.Games, game.ID)
	}
	return pool
}

// addJackpot creates the pool, unless its prizes would be booked in a casino's own wallet server.
func (c *cluster) addJackpot(ctx context.Context) error {
	if !c.o.Jackpot || c.o.Wallet.URL != "" {
		return nil
	}
	req := &edgereelv1.SetBrandRequest{Reason: "edgereel dev", Jackpots: &edgereelv1.JackpotPools{Pools: []*edgereelv1.JackpotPool{demoPool()}}}
	operator := c.client.Operator(c.file.OperatorToken)
	if brand, err := operator.Brand(ctx, ""); err == nil && len(brand.GetJackpots()) > 0 {
		return nil // a stored cluster keeps its pools
	}
	for {
		_, err := operator.SetBrand(ctx, req)
		if err == nil {
			return nil
		}
		if code := client.CodeOf(err); code != "not_activated" && code != "shards_left" && code != "registry_undecided" {
			return fmt.Errorf("add the jackpot: %w", err)
		}
		select {
		case <-time.After(50 * time.Millisecond):
		case <-ctx.Done():
			return errors.Join(context.Cause(ctx), err)
		}
	}
}
