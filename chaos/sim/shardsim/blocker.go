package shardsim

import (
	"errors"
	"strconv"
	"time"

	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/wallet"
)

// blocker self-excludes a player without a wallet, and then keeps placing and lifting another
// block. Whatever fails in between, each request must take effect once, and the player must
// never get a wallet.
type blocker struct {
	*client
	shard uint32
}

var excludedPlayer = wallet.Hash{0xb1}

func (b *blocker) run() {
	queue := wallet.ID(excludedPlayer[:16])
	for n := 0; b.think(8); {
		op := &wallet.Block{
			Meta: wallet.Meta{Reason: "test"}, Lookup: excludedPlayer, Key: strconv.Itoa(n), Person: "ann",
			Blocked: wallet.BlockedPlay | wallet.BlockedDeposit, Change: &wallet.BlockChange{ID: "check"},
		}
		if n == 0 {
			op.Change = &wallet.BlockChange{SelfExclusion: true}
		} else if n%2 == 0 {
			op.Blocked = 0
		}
		_, err := b.w.c.submit(b.w.c.hosts[b.target], b.shard, consensus.Propose(queue, op), time.Second)
		if refusal, ok := errors.AsType[*wallet.Refusal](err); ok && refusal.Effect == wallet.NotApplied {
			b.w.violation("block request %d was refused: %v", n, err)
		}
		if err != nil {
			b.redirect("")
			continue
		}
		n++
		claim := &wallet.Claim{Operator: operator, Currency: currencies[0], Wallet: queue, Lookup: wallet.Hash{0xb2}, Person: excludedPlayer}
		_, err = b.w.c.submit(b.w.c.hosts[b.target], b.shard, consensus.Propose(queue, claim), time.Second)
		if refusal, ok := errors.AsType[*wallet.Refusal](err); err == nil || ok && refusal.Effect == wallet.NotApplied && refusal.Code != wallet.CodePlayerBlocked {
			b.w.violation("a self-excluded player's claim returned %v", err)
		}
	}
}
