package node_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/edgereel/v1/edgereelv1connect"
	"github.com/edgereel/edgereel/testkit/loopback"
	"github.com/edgereel/edgereel/testkit/nodes"
	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/testkit/tier"
)

// A voter that discards its corrupt store must rejoin the registry as well as the shards.
func TestNode_CorruptStoreRejoinsRegistry(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	loopback.Simulate(t, func(t *testing.T) {
		const victim = 2
		c := newCluster(t)
		must(t, c.nodes[victim].Close())
		data := c.configs[victim].Data
		db, err := os.ReadFile(filepath.Join(data, "node.db"))
		must(t, err)
		clear(db[:2*os.Getpagesize()]) // both meta pages
		must(t, os.WriteFile(filepath.Join(data, "node.db"), db, 0o600))
		c.start(victim)
		_, err = os.Stat(filepath.Join(data, "damaged", "1", "node.db"))
		must(t, err)
		nodes.AwaitReady(t, c.nodes...)
		patience.Until(t, "the node follows the registry", func() bool {
			r := c.status(t, victim).GetRegistry()
			return r.GetLeader() != "" && len(r.GetVoters()) == len(c.nodes)
		})
	})
}

// Two of three stores look damaged at once. What is left acknowledges nothing and elects
// nobody. With the old files put back everything is there.
func TestNode_TwoDamagedAtOnce(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	if testing.Short() {
		t.Skip("starts nodes again and again")
	}
	loopback.Simulate(t, func(t *testing.T) {
		c := newCluster(t)
		p := c.newPlayer(t, "ann", "us-east", 5000)
		ops := edgereelv1connect.NewOperatorServiceClient(c.client(0, c.operator))
		deposit := func(ctx context.Context, id string) (*edgereelv1.CashResponse, error) {
			return ops.Deposit(ctx, &edgereelv1.DepositRequest{Wallet: p.wallet, TransactionId: id, AmountMinor: 1, Currency: "EUR"})
		}
		before := poll.Value(t, "a deposit", patience, func(ctx context.Context) (*edgereelv1.CashResponse, error) { return deposit(ctx, "before") })
		bent := []int{1, 2}
		whole := map[int][]byte{}
		for _, i := range bent {
			must(t, c.nodes[i].Close())
			path := filepath.Join(c.configs[i].Data, "node.db")
			b, err := os.ReadFile(path)
			must(t, err)
			whole[i] = b
			// Neither of the two pages that say what the file holds.
			must(t, os.WriteFile(path, append(make([]byte, 2*os.Getpagesize()), b[2*os.Getpagesize():]...), 0o600))
		}
		for _, i := range bent {
			c.start(i)
			if _, err := os.Stat(filepath.Join(c.configs[i].Data, "damaged", "1", "node.db")); err != nil {
				t.Fatal(err)
			}
		}
		ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
		defer cancel()
		for try := 0; ctx.Err() == nil; try++ {
			if res, err := deposit(ctx, fmt.Sprint("meanwhile-", try)); err == nil {
				t.Fatalf("one voter acknowledged %v", res)
			}
		}
		for _, i := range bent {
			must(t, c.nodes[i].Close())
			data := c.configs[i].Data
			for _, name := range []string{"node.db", "log", "snapshots"} {
				must(t, os.RemoveAll(filepath.Join(data, name)))
				must(t, os.Rename(filepath.Join(data, "damaged", "1", name), filepath.Join(data, name)))
			}
			must(t, os.WriteFile(filepath.Join(data, "node.db"), whole[i], 0o600))
			c.start(i)
		}
		after := poll.Value(t, "the repeat", patience, func(ctx context.Context) (*edgereelv1.CashResponse, error) { return deposit(ctx, "before") })
		if !after.GetRepeat() || after.GetBalanceMinor() != before.GetBalanceMinor() {
			t.Errorf("the deposit was %v, and is %v", before, after)
		}
		c.verify(t)
	})
}
