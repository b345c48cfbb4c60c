package doctor_test

import (
	"context"
	"crypto/rand"
	"fmt"
	"strings"
	"testing"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/testkit/loopback"
	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/testkit/tier"
	"github.com/edgereel/edgereel/transport/simnet"
)

func TestLong_CatchUpWithASnapshotOnASlowLink(t *testing.T) {
	tier.Long(t)
	loopback.Simulate(t, func(t *testing.T) {
		c := planCluster(t, threeRegions, nil)
		for name, cfg := range c.configs {
			cfg.Raft.SnapshotEntries, cfg.Raft.SnapshotCheckMS, cfg.Raft.TrailingEntries = 100, 5000, 10
			c.configs[name] = cfg
		}
		c.run(threeRegions).stop("ap-1")
		c.asOperator(10*time.Minute, func(ctx context.Context, o *client.Operator) {
			for range 12_000 {
				_, err := o.Deposit(ctx, &edgereelv1.DepositRequest{Wallet: c.wallets[0], TransactionId: rand.Text() + rand.Text(), AmountMinor: 1, Currency: "EUR"})
				c.must(err)
			}
		})
		<-time.After(10 * time.Second)
		loopback.SetPath(t, c.address("eu-1"), c.address("ap-1"), simnet.Path{Delay: 20 * time.Millisecond, BandwidthMbit: 0.5})
		c.must(c.start("ap-1"))
		poll.Schedule{Limit: time.Minute, Interval: time.Second}.Until(t, "the leader's estimate", func() bool {
			return strings.Contains(c.linkMetrics(), "catch_up_seconds")
		})
		metrics := c.linkMetrics()
		c.match(c.doctor(), `MB of snapshots sent; it is gaining, and should have them in about \d+s`, `!\bdisk\b`, "!restart the node")
		series := func(name string) string { return fmt.Sprintf(`catch_up_%s{shard="\d",voter="ap-1"} [1-9]`, name) }
		c.match(metrics, series("entries"), series("snapshot_bytes"), series("gaining"), series("seconds"))
		<-time.After(time.Minute)
		c.match(c.doctor(), "!failed")
		c.match(c.linkMetrics(), "!catch_up")
	})
}
