package node_test

import (
	"context"
	"errors"
	"path/filepath"
	"strings"
	"testing"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/seeds"
	"github.com/edgereel/edgereel/testkit/loopback"
	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/testkit/tier"
)

// A leader without a session's seed key gives way to a voter that has it. Where none has
// it, the leader stays, and only that session suffers.
func TestLong_GiveWay(t *testing.T) {
	tier.Long(t)
	loopback.Simulate(t, func(t *testing.T) {
		var without, with string
		c := newClusterWith(t, func(cfg *config.Config) {
			if without == "" {
				without, with = cfg.Keys.Seeds, filepath.Join(t.TempDir(), "seeds.json")
				ring, err := seeds.LoadRing(without, nil)
				must(t, err)
				ring, err = ring.Rotate(time.Now())
				must(t, err)
				must(t, ring.Save(with))
			}
			cfg.Keys.Seeds = with
		})
		ann := c.newPlayer(t, "ann", "ap-south", 5000)
		step := &edgereelv1.PlayRequest{Wallet: ann.wallet, Session: c.openSession(t, ann, "comet-spins", "one"), Step: 1, Mode: "base", StakeMinor: 100}
		// Node 0 comes last, so that it does not lead.
		restart := func(keysOfFirst string) {
			for _, n := range c.nodes {
				must(t, n.Close())
			}
			for _, i := range []int{1, 2} {
				c.configs[i].Keys.Seeds = without
				c.start(i)
			}
			poll.Value(t, "the shard has a leader", patience, func(ctx context.Context) (*edgereelv1.GetWalletResponse, error) {
				return c.plays(2, ann).GetWallet(ctx, &edgereelv1.GetWalletRequest{Wallet: ann.wallet})
			})
			c.configs[0].Keys.Seeds = keysOfFirst
			c.start(0)
		}
		logged := func(words string) bool { return strings.Contains(c.logs[1].String()+c.logs[2].String(), words) }

		restart(without)
		poll.Value(t, "the leader finds nobody", patience, func(ctx context.Context) (struct{}, error) {
			if _, err := c.plays(2, ann).Play(ctx, step); err == nil {
				t.Fatal("a step is played without its seed")
			}
			if !logged("no voter has a module or seed key that a player needs") {
				return struct{}{}, errors.New("it has not asked yet")
			}
			return struct{}{}, nil
		})
		if logged("transferring leadership to a voter that has") {
			t.Error("the leader gives way although nobody has the key")
		}
		c.newPlayerAt(t, 2, "ben", "ap-south", 100)

		restart(with)
		poll.Value(t, "the step is played", patience, func(ctx context.Context) (*edgereelv1.PlayResponse, error) { return c.plays(2, ann).Play(ctx, step) })
	})
}
