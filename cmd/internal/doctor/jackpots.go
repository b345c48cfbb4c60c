package doctor

import (
	"context"
	"fmt"
	"strings"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/cmd/internal/admin"
	"github.com/edgereel/edgereel/wallet/jackpot"
	"github.com/edgereel/edgereel/wallet/moneytext"
	"github.com/edgereel/edgereel/web/gamerules"
)

// longClaimWait is more than an election of the registry takes.
const longClaimWait = 10 * time.Second

func readJackpots(ctx context.Context, c *admin.Client) (*edgereelv1.ListJackpotsResponse, error) {
	ctx, cancel := context.WithTimeout(ctx, 2*responseTimeout)
	defer cancel()
	return c.Operator(c.Token).ListJackpots(ctx, &edgereelv1.ListJackpotsRequest{})
}

// jackpots reports winners who wait, and pots that players cannot win or see grow.
func (c *cluster) jackpots() {
	for _, n := range c.nodes {
		c.waitingWinners(n)
		if n.JackpotsErr != nil && len(c.found) == 0 { // otherwise the cause has been reported
			c.warn("jackpots", fmt.Sprintf("they were not checked: %v", n.JackpotsErr), "run `edgereel operator jackpots list`")
		}
		if len(n.Jackpots.GetJackpots()) > 0 && n.Jackpots.GetStale() {
			c.fail("jackpots", "the displayed pots are frozen, although shards still count contributions", "make sure that the registry and every shard have a leader; the pots then catch up")
		}
		c.pools(n.Jackpots)
	}
}

func (c *cluster) waitingWinners(n Node) {
	if n.Metrics == nil {
		return
	}
	for _, m := range n.Metrics.after["edgereel_jackpot_claim_wait_seconds"].GetMetric() {
		if wait := time.Duration(m.GetGauge().GetValue()) * time.Second; wait >= longClaimWait {
			c.fail("jackpots", fmt.Sprintf("a winner in shard %s has waited %s for the prize", labelOf(m, "shard"), wait),
				"make sure that the registry has a leader, and that "+n.Name+" can call that node; the prize is then paid, so do not pay it by hand")
		}
	}
}

func (c *cluster) pools(found *edgereelv1.ListJackpotsResponse) {
	for _, j := range found.GetJackpots() {
		switch check := "jackpot " + j.GetPool().GetId() + " of " + j.GetOperator(); j.GetStatus() {
		case jackpot.StatusHeld:
			c.warn(check, "it has been held since a restore, so its games are played without it",
				"unless this is a test copy, check its pots with `edgereel operator jackpots list` and run `edgereel operator set "+j.GetOperator()+" --resume-jackpots --reason TEXT`; see docs/reference/reconcile.md#jackpots")
		case jackpot.StatusPaused:
			c.warn(check, "it is paused, so its games are played without it", "to resume it, remove `paused` from the operator's catalogue")
		case jackpot.StatusActive:
			c.costLimit(check, j, jackpot.OfferedIn(found, j))
		}
	}
	for _, a := range found.GetAccounts() {
		if pot := a.GetPot(); a.GetEnded() && a.GetFundMinor() > 0 {
			c.warn("jackpot "+pot.GetPool()+" of "+pot.GetOperator(),
				fmt.Sprintf("tier %s has ended with %s that players cannot win", pot.GetTier(), moneytext.OfCode(a.GetFundMinor(), pot.GetCurrency())),
				"move the money to another pot with `edgereel operator jackpots adjust`")
		}
	}
}

// costLimit reports the modes that return less under cap rule 3 than their pool's odds alone would give.
func (c *cluster) costLimit(check string, j *edgereelv1.Jackpot, offered jackpot.Offered) {
	if !offered.HasHalvedLimit() {
		return
	}
	money := func(minor int64) string { return moneytext.Of(minor, offered.Currency) }
	var modes []string
	for _, m := range offered.ModesAbove(j.GetMaxCostMinor()) {
		modes = append(modes, fmt.Sprintf("mode %s of %s returns only %s at %s",
			m.GetMode(), m.GetGame(), gamerules.Percent(jackpot.LowestRTP(&offered.Pool, m)), money(m.GetHighestCostMinor())))
	}
	if len(modes) > 0 {
		c.warn(check, fmt.Sprintf("under cap rule 3 it counts only the first %s of a round's cost, so %s", money(j.GetMaxCostMinor()), strings.Join(modes, ", and ")),
			fmt.Sprintf("correct any RTP that the casino publishes itself, or set max_round_cost_minor to %d or less in its catalogue", j.GetMaxCostMinor()))
	}
}
