package trio

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/edgereel/edgereel/internal/wait"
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

// sameChain waits until every replica has journaled all that any of them has applied by now, and
// then compares their chain hashes. It does not wait for the shard to rest, because the leader may
// go on moving keys to files.
func (c *Cluster) sameChain(ctx context.Context, shard uint32) error {
	ctx, cancel := context.WithTimeout(ctx, catchUp)
	defer cancel()
	head := func(node int) (head wallet.Head) {
		c.nodes[node].Group(shard).View(func(sh *wallet.Shard) { head = sh.Head() })
		return head
	}
	var newest wallet.Head
	for i := range c.nodes {
		if own := head(i); own.Seq > newest.Seq {
			newest = own
		}
	}
	for i := range c.nodes {
		if err := c.awaitInJournal(ctx, i, shard, newest); err != nil {
			return err
		}
		if err := c.awaitInJournal(ctx, i, shard, head(i)); err != nil {
			return err
		}
	}
	return nil
}

// awaitInJournal waits until a node's journal has reached a head, and compares the hash there.
func (c *Cluster) awaitInJournal(ctx context.Context, node int, shard uint32, head wallet.Head) error {
	name, journal := c.members[node].name, c.nodes[node].journals[shard]
	for seq, _ := journal.Last(); seq < head.Seq; seq, _ = journal.Last() {
		if !wait.For(ctx, 20*time.Millisecond) {
			return fmt.Errorf("%s has journaled only %d of the %d records of shard %d: %w", name, seq, head.Seq, shard, ctx.Err())
		}
	}
	record, err := journal.Get(head.Seq)
	if err != nil {
		return fmt.Errorf("read the journal of %s: %w", name, err)
	}
	if wallet.Hash(record.Hash()) != head.Hash {
		return fmt.Errorf("%w: %s differs in shard %d at sequence %d", ErrLedger, name, shard, head.Seq)
	}
	return nil
}
