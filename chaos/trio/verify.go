package trio

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/edgereel/edgereel/wallet"
)

// ErrLedger means that the ledger does not match the acknowledged operations.
var ErrLedger = errors.New("the ledger is wrong")

// catchUp bounds how long replicas may need to reach the same sequence.
const catchUp = 30 * time.Second

// verify checks every replica of every shard. The chains must be equal, the accounts
// must sum to zero, the journal must match the state, and each balance must match the
// acknowledged operations.
func (c *Cluster) verify(ctx context.Context, seats []*benchClient) error {
	for shard := uint32(1); shard <= uint32(c.cfg.Shards); shard++ {
		if err := c.sameChain(ctx, shard); err != nil {
			return err
		}
		for i, r := range c.nodes {
			var err error
			r.Group(shard).View(func(sh *wallet.Shard) { err = judge(sh, shard, seats) })
			if err != nil {
				return fmt.Errorf("%w: %s: %w", ErrLedger, c.members[i].name, err)
			}
		}
	}
	return nil
}

// judge compares one replica with the clients' acknowledged operations.
func judge(sh *wallet.Shard, shard uint32, seats []*benchClient) error {
	sums, err := sh.Sums()
	if err != nil {
		return err
	}
	for _, sum := range sums {
		if sum.SumMinor != 0 {
			return fmt.Errorf("all accounts of shard %d in %s sum to %d", shard, sum.Currency, sum.SumMinor)
		}
	}
	for _, s := range seats {
		if s.shard != shard {
			continue
		}
		v, ok := sh.View(s.id)
		if !ok || v.BalanceMinor != s.balanceMinor || v.Seq < s.operations {
			return fmt.Errorf("wallet %s has %d after %d operations, its client was told %d after %d",
				s.id, v.BalanceMinor, v.Seq, s.balanceMinor, s.operations)
		}
	}
	return nil
}

// sameChain waits until all replicas of a shard reach one sequence number, and then
// compares their chain hashes. It waits for the journals too, because they lag
// slightly behind the in-memory ledger state.
func (c *Cluster) sameChain(ctx context.Context, shard uint32) error {
	ctx, cancel := context.WithTimeout(ctx, catchUp)
	defer cancel()
	tick := time.NewTicker(20 * time.Millisecond)
	defer tick.Stop()
	for {
		heads := make([]wallet.Head, len(c.nodes))
		journaled, journals := make([]uint64, len(c.nodes)), make([][32]byte, len(c.nodes))
		level := true
		for i, r := range c.nodes {
			r.Group(shard).View(func(sh *wallet.Shard) { heads[i] = sh.Head() })
			journaled[i], journals[i] = r.journals[shard].Last()
			level = level && heads[i].Seq == heads[0].Seq && journaled[i] == heads[0].Seq
		}
		if level {
			for i, h := range heads {
				if h.Hash != heads[0].Hash || wallet.Hash(journals[i]) != heads[0].Hash {
					return fmt.Errorf("%w: %s and %s differ in shard %d at sequence %d",
						ErrLedger, c.members[0].name, c.members[i].name, shard, h.Seq)
				}
			}
			return nil
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("replicas of shard %d did not converge, journals at %v: %w", shard, journaled, ctx.Err())
		case <-tick.C:
		}
	}
}
