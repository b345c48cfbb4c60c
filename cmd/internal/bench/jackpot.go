package bench

import (
	"context"
	"errors"
	"fmt"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// addJackpot puts the game into a pool with four tiers. One round in 5,000 wins the smallest, which has a cap.
func (p *processes) addJackpot(ctx context.Context) error {
	pool, oddsMinor := &edgereelv1.JackpotPool{Id: "bench", Currency: benchCurrency, Games: []string{benchGame}}, int64(5000*benchStake)
	for _, name := range []string{"mini", "minor", "major", "grand"} {
		pool.Tiers = append(pool.Tiers, &edgereelv1.JackpotTier{Name: name, RatePpm: 2500, SeedMinor: oddsMinor / 1000, OddsMinor: oddsMinor})
		oddsMinor *= 10
	}
	mini := pool.GetTiers()[0]
	mini.OddsMinor, mini.CapMinor = 0, mini.GetSeedMinor()+2*mini.GetOddsMinor()*mini.GetRatePpm()/1e6
	_, err := p.client.Operator(p.file.OperatorToken).SetBrand(ctx, &edgereelv1.SetBrandRequest{
		Operator: "demo", Jackpots: &edgereelv1.JackpotPools{Pools: []*edgereelv1.JackpotPool{pool}}, Reason: "benchmark",
	})
	if err != nil {
		return fmt.Errorf("create the jackpot: %w", err)
	}
	return nil
}

// checkJackpot fails a measurement in which the rounds have not contributed.
func (p *processes) checkJackpot(ctx context.Context) error {
	node, err := p.client.Node(p.file.Nodes[0].Node, p.file.OperatorToken)
	if err != nil {
		return err
	}
	heads, err := node.GetShards(ctx)
	for _, head := range heads.GetShards() {
		if len(head.GetJackpots()) > 0 {
			return nil
		}
	}
	return errors.Join(errors.New("no round has contributed to the jackpot"), err)
}
