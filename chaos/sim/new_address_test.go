package sim

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edgereel/edgereel/audit/load"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/testkit/tier"
	"github.com/edgereel/edgereel/transport/simnet"
)

// Member 0 survives. Member 2 is lost first, and then member 1 crashes again and again.
func TestNewAddress_CrashedVoterRejoinsWithARegionDown(t *testing.T) {
	tier.CI(t)
	const rejoinWithin = 15 * time.Second
	synctest.Test(t, func(t *testing.T) {
		defer func() { <-time.After(Settle) }()
		ctx, logs := t.Context(), &Tail{}
		must := func(err error) {
			t.Helper()
			if err != nil {
				t.Fatalf("%v\n%s", err, logs)
			}
		}
		c, err := NewCluster(ctx, ClusterConfig{Dir: t.TempDir(), Seed: 1, Continents: true, LogOutput: logs})
		must(err)
		defer func() { must(c.Close()) }()
		must(c.Recovered(ctx, c.limit()))
		must(c.fundEveryShard(ctx, "before the loss", c.limit()))
		c.Kill(0, 2)
		must(c.fundEveryShard(ctx, "after the loss", c.limit()))

		for _, step := range []struct {
			name        string
			downFor     time.Duration
			returning   []int
			deadAddress bool
		}{
			{"behind a stale flow", 5 * time.Second, []int{1}, false},
			{"before its connections time out", 0, []int{1}, false},
			{"before its address leads to it", 5 * time.Second, []int{1}, true},
			{"together with the lost voter", 5 * time.Second, []int{1, 2}, false},
		} {
			c.Kill(0, 1)
			<-time.After(step.downFor)
			if step.deadAddress {
				c.network.SetForwarder(c.members[1].Name, simnet.Dropping)
			}
			began := time.Now()
			for _, i := range step.returning {
				_, err := c.startAtNewAddress(ctx, i, !step.deadAddress)
				must(err)
			}
			err := c.fundEveryShard(ctx, step.name, rejoinWithin)
			t.Logf("%s: the deposits took %s", step.name, time.Since(began))
			must(err)
			poll.Schedule{Limit: rejoinWithin, Interval: look}.NoError(t, "the running voters are ready", func() error {
				for _, status := range c.Statuses() {
					if leader := status.GetRegistry().GetLeader(); leader == "" || len(status.GetNotReady()) > 0 {
						return fmt.Errorf("%s follows %q in the registry, and reports %q", status.GetNode(), leader, status.GetNotReady())
					}
				}
				return nil
			})
		}
	})
}

// fundEveryShard opens and funds a wallet in each region, from a new host beside the first member.
func (c *Cluster) fundEveryShard(ctx context.Context, host string, limit time.Duration) error {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	caller, err := c.Client(ctx, host, c.members[0].Region, client.Config{Budget: limit})
	if err != nil {
		return err
	}
	defer caller.Close()
	_, err = load.OpenSeats(ctx, caller, c.operatorToken, len(c.cfg.Regions), load.OpenConfig{
		Currency: "EUR", HomeRegions: c.cfg.Regions, AmountMinor: 100, TTLSeconds: 60,
	})
	return err
}
