package node_test

import (
	"context"
	"errors"
	"fmt"
	"testing"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/edgereel/v1/edgereelv1connect"
	"github.com/edgereel/edgereel/testkit/loopback"
	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/testkit/tier"
)

// The leader's disk fills: it hands its shard over. All disks fill: new work is refused
// with a repeat asked for, what is decided is answered, and no node ends. With room again
// everything goes on.
func TestNode_DisksFill(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	loopback.Simulate(t, func(t *testing.T) {
		c := newCluster(t)
		p := c.newPlayer(t, "ann", "us-east", 5000)
		c.newPlayer(t, "bob", "us-east", 1)
		leads := func() (string, error) {
			for _, s := range c.status(t, 0).GetShards() {
				if s.GetShard() == 2 && s.GetLeader() != "" {
					return s.GetLeader(), nil
				}
			}
			return "", errors.New("nobody leads")
		}
		first := poll.Value(t, "a leader", patience, func(context.Context) (string, error) { return leads() })
		c.free[c.index(first)].Store(900)
		poll.Value(t, "another node leads", patience, func(context.Context) (string, error) {
			now, err := leads()
			if err == nil && now == first {
				err = fmt.Errorf("%s still leads", now)
			}
			return now, err
		})

		ops := edgereelv1connect.NewOperatorServiceClient(c.client(0, c.operator))
		deposit := func(ctx context.Context, id string) error {
			_, err := ops.Deposit(ctx, &edgereelv1.DepositRequest{Wallet: p.wallet, TransactionId: id, AmountMinor: 1, Currency: "EUR"})
			return err
		}
		poll.Value(t, "a deposit", patience, func(ctx context.Context) (any, error) { return nil, deposit(ctx, "before") })
		// A node that has not looked at its disk yet would take the shard over, and the deposit.
		c.fillDisks(t, 100)
		tries := 0
		poll.Value(t, "new work is refused", patience, func(ctx context.Context) (any, error) {
			tries++
			err := deposit(ctx, fmt.Sprint("full-", tries))
			if d := api.DetailOf(err); d.GetCode() != "disk_full" || d.GetEffect() != edgereelv1.Effect_EFFECT_NOT_APPLIED_RETRYABLE {
				return nil, fmt.Errorf("the deposit came to: %w", err)
			}
			return nil, nil //nolint:nilnil // only the refusal counts
		})
		if err := deposit(t.Context(), "before"); err != nil {
			t.Errorf("a decided deposit is not answered: %v", err)
		}
		askedInVain(t, c, p, func() error { return deposit(t.Context(), fmt.Sprint("full-", tries)) })
		// One that does not lead, and is not the home, has room again: the shard goes there.
		full := poll.Value(t, "a leader", patience, func(context.Context) (string, error) { return leads() })
		for i, region := range regions() {
			if i != c.index(full) && region != "us-east" {
				c.free[i].Store(50_000)
				break
			}
		}
		poll.Value(t, "work goes on", patience, func(ctx context.Context) (any, error) { return nil, deposit(ctx, fmt.Sprint("full-", tries)) })
		if now, err := leads(); now == full || err != nil {
			t.Errorf("%s leads without room, though another has some: %v", now, err)
		}
		for i, n := range c.nodes {
			if err := n.Err(); err != nil {
				t.Errorf("node %d ended: %v", i, err)
			}
		}
	})
}

// fillDisks leaves little room on every disk, and waits until all nodes know of all.
func (c *cluster) fillDisks(t *testing.T, freeMiB uint64) {
	t.Helper()
	for i := range c.free {
		c.free[i].Store(freeMiB)
	}
	poll.Value(t, "all know that all disks are short", patience, func(context.Context) (any, error) {
		for i, n := range c.nodes {
			if short := n.ShortDisks(); short < len(c.nodes) {
				return nil, fmt.Errorf("node %d knows of %d", i, short)
			}
		}
		return nil, nil //nolint:nilnil // only the wait counts
	})
}

// askedInVain: on the last of the reserve, reads are refused too, and refusals write nothing.
func askedInVain(t *testing.T, c *cluster, p player, deposit func() error) {
	t.Helper()
	ops := edgereelv1connect.NewOperatorServiceClient(c.client(0, c.operator))
	read := func() error {
		_, err := ops.GetWallet(t.Context(), &edgereelv1.OperatorGetWalletRequest{Wallet: p.wallet})
		return err
	}
	poll.Value(t, "a wallet is read on the reserve", patience, func(context.Context) (any, error) { return nil, read() })
	for i := range c.free {
		c.free[i].Store(10)
	}
	poll.Value(t, "refusals leave the log as it is", patience, func(ctx context.Context) (*edgereelv1.ShardStatus, error) {
		before, err := c.standsAt(ctx, 0, 2)
		if err != nil {
			return nil, err
		}
		for range 10 {
			for call, err := range map[string]error{"read": read(), "deposit": deposit()} {
				if api.DetailOf(err).GetCode() != "disk_full" {
					return nil, errors.Join(fmt.Errorf("a %s was not refused for the disk", call), err)
				}
			}
		}
		after, err := c.standsAt(ctx, 0, 2)
		if err == nil && after.GetLastIndex() != before.GetLastIndex() {
			err = fmt.Errorf("it grew from %d to %d", before.GetLastIndex(), after.GetLastIndex())
		}
		return after, err
	})
	poll.Value(t, "a player is blocked all the same", patience, func(ctx context.Context) (*edgereelv1.BlockPlayerResponse, error) {
		return ops.BlockPlayer(ctx, &edgereelv1.BlockPlayerRequest{Player: "bob", Key: "k", Person: "Ben", Reason: "asked for it"})
	})
}

// Disks that fill up fill evenly. A node is replaced all the same: the others have little
// room, but they are up.
func TestNode_ReplacedWhileDisksAreShort(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	loopback.Simulate(t, func(t *testing.T) {
		c := newCluster(t)
		c.fillDisks(t, 900)
		const gone = 2
		must(t, c.nodes[gone].Close())
		ops := edgereelv1connect.NewClusterServiceClient(c.client(0, c.operator))
		for _, shard := range []uint32{0, 1} {
			poll.Value(t, "the node leaves", patience, func(ctx context.Context) (any, error) {
				return ops.RemoveVoter(ctx, &edgereelv1.RemoveVoterRequest{Shard: shard, Node: c.configs[gone].Node})
			})
		}
	})
}
