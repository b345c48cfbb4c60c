package shardsim

import (
	"strconv"

	"github.com/edgereel/edgereel/audit/history"
	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/wallet"
)

// limiter changes a playing wallet's loss limit, and sends each change several times. The
// limit is never reached, but it makes all replicas count the losses.
type limiter struct {
	*client
	seat seat
}

func (l *limiter) run() {
	const attemptsPerKey = 2
	for key := 0; ; key++ {
		change := wallet.LimitChange{Kind: wallet.DailyLoss, Value: 1e14 + l.rng.Int64N(100)}
		op := &wallet.SetLimits{Wallet: l.seat.id, Key: strconv.Itoa(key), Currency: l.seat.currency, Changes: []wallet.LimitChange{change}}
		for range attemptsPerKey {
			if !l.think(8) {
				return
			}
			l.decide(l.seat, request{kind: history.KindSetLimits, key: op.Key, task: consensus.Propose(l.seat.id, op)}, patience)
		}
	}
}
