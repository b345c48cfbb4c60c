package rebalance_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/shards/keyfiles"
	"github.com/edgereel/edgereel/testkit/tier"
)

func (c *cluster) awaitLeader(name string) {
	c.Helper()
	patience.NoError(c.T, name+" leads", func() error {
		if leader := c.leaderOf(1).Leader(); leader != name {
			return fmt.Errorf("%s leads", leader)
		}
		return nil
	})
}

// wantSteadyLeader watches the shard for several of the disk monitor's attempts to hand over.
func (c *cluster) wantSteadyLeader(when string) {
	c.Helper()
	<-time.After(15 * time.Second)
	term := c.leaderOf(1).Status().Term
	<-time.After(30 * time.Second)
	if moves := c.leaderOf(1).Status().Term - term; moves > 0 {
		c.Errorf("%s, leadership moved %d times in 30 s", when, moves)
	}
}

// Two disks are filling up, and the voter with the large one does not have the key files yet.
func TestKeyFiles_FillingDisksDoNotPassLeadershipAround(t *testing.T) {
	tier.CI(t)
	run(t, 1, func(c *cluster) {
		id := c.openWallet("ann", "eu")
		files := c.expireKeys(id, 48)
		c.awaitKeyFiles("us1", files)
		c.awaitKeyFiles("ap1", files)
		reveal := c.hideKeyFiles("ap1")
		leave := func(bytes uint64) {
			c.free.Store(c.configs["eu1"].Data, bytes)
			c.free.Store(c.configs["us1"].Data, bytes)
		}
		leave(900 << 20)
		c.wantSteadyLeader("with little space")
		c.wantOldKeysKnown(id, "new")

		leave(200 << 20) // the old voters would now refuse play too
		c.awaitLeader("ap1")
		c.wantSteadyLeader("without space")
		reveal("ap1")
		c.wantOldKeysKnown(id, "newer")
	})
}

// The leader's files exist and are indexed, but reading them fails, as it does on a bad sector.
func TestKeyFiles_AVoterThatCannotReadThemDoesNotLead(t *testing.T) {
	tier.CI(t)
	run(t, 1, func(c *cluster) {
		id := c.openWallet("ann", "eu")
		files := c.expireKeys(id, 48)
		c.awaitLeader("eu1")
		<-time.After(3 * time.Second) // every voter has indexed the files
		path := keyfiles.DirOf(c.configs["eu1"].Data, 1).Path(files[len(files)-1])
		c.must(os.Remove(path))
		c.must(os.Mkdir(path, 0o700))

		ctx, cancel := context.WithTimeout(c.Context(), 10*time.Second) // the client retries until then
		defer cancel()
		retry := &edgereelv1.DepositRequest{Wallet: id, TransactionId: "young-0", AmountMinor: 1, Currency: "EUR"}
		if res, err := c.client.Operator(c.token).Deposit(ctx, retry); err != nil || !res.GetRepeat() {
			c.Fatalf("the retry returned %v, %v", res, err)
		}
		c.wantSteadyLeader("with an unreadable file")

		c.must(os.Remove(path))
		c.awaitLeader("eu1")
		c.wantOldKeysKnown(id, "new")
	})
}

// A voter's snapshot is usually older than its index, and it replays nothing without a leader.
func TestKeyFiles_ARestartKeepsTheIndex(t *testing.T) {
	tier.CI(t)
	run(t, 1, func(c *cluster) {
		id := c.openWallet("ann", "eu")
		c.awaitKeyFiles("us1", c.expireKeys(id, 48))
		c.must(c.nodes["us1"].Group(1).Snapshot())
		for i := range keyFileKeys {
			_, err := c.client.Operator(c.token).Deposit(c.Context(), &edgereelv1.DepositRequest{Wallet: id, TransactionId: fmt.Sprint("later-", i), AmountMinor: 1, Currency: "EUR"})
			c.must(err)
		}
		runs := func(pattern string) []string {
			names, err := filepath.Glob(filepath.Join(c.configs["us1"].Data, "expired", "1", pattern+".index"))
			c.must(err)
			return names
		}
		patience.Until(c.T, "the index covers five files", func() bool { return len(runs("0-5-*")) == 1 && len(runs("*")) == 1 })

		c.stop("eu1", "us1", "ap1")
		c.start("us1")
		<-time.After(5 * time.Second)
		if got := runs("*"); len(got) != 1 {
			c.Errorf("the index was built again: %q", got)
		}
		c.start("eu1", "ap1")
		c.wantOldKeysKnown(id, "new")
	})
}
