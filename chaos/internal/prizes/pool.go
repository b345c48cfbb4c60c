// Package prizes gives a test cluster a jackpot, and compares the pots that players saw with the
// prizes that it paid. Package verify checks the pots' books.
package prizes

import (
	"context"
	"fmt"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/internal/wait"
)

const (
	cappedTier = "capped"
	capMinor   = 102
	setLimit   = time.Minute
)

// Offer gives a brand a pool. At a stake of 100, every third round wins its first tier, and the
// capped one fills in 334 rounds.
func Offer(ctx context.Context, admin *client.Operator, brand, currency string, games ...string) error {
	return set(ctx, admin, &edgereelv1.SetBrandRequest{Operator: brand, Jackpots: &edgereelv1.JackpotPools{Pools: []*edgereelv1.JackpotPool{{
		Id: "chaos", Currency: currency, Games: games, Tiers: []*edgereelv1.JackpotTier{
			{Name: "frequent", RatePpm: 12_345, SeedMinor: 1, OddsMinor: 300},
			{Name: cappedTier, RatePpm: 3000, SeedMinor: 2, CapMinor: capMinor},
		},
	}}}})
}

// Resume lets a brand's pools take rounds after a restore.
func Resume(ctx context.Context, admin *client.Operator, brand string) error {
	return set(ctx, admin, &edgereelv1.SetBrandRequest{Operator: brand, ResumeJackpots: true})
}

// set retries, because a new cluster may not have activated its version or loaded its games yet.
func set(ctx context.Context, admin *client.Operator, req *edgereelv1.SetBrandRequest) error {
	req.Reason = "chaos run"
	for began := time.Now(); ; {
		_, err := admin.SetBrand(ctx, req)
		if err == nil {
			return nil
		}
		if time.Since(began) > setLimit || !wait.For(ctx, time.Second) {
			return fmt.Errorf("set the jackpots of %s: %w", req.GetOperator(), err)
		}
	}
}
