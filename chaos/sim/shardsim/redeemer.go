package shardsim

import (
	"time"

	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/wallet"
)

// redeemer presents each launch code several times with two idempotency keys. Whatever
// fails in between, only one key may succeed, and always with the same result.
type redeemer struct {
	*client
	seat seat
}

func (r *redeemer) run() {
	const attemptsPerCode = 6
	for code := uint64(1); ; code++ {
		var winner [2]uint64 // the key and the sequence
		expiresMS := time.Now().Add(time.Minute).UnixMilli()
		for range attemptsPerCode {
			if !r.think(4) {
				return
			}
			op := &wallet.Redeem{Wallet: r.seat.id, Game: games[0], Code: code, KeyDigest: 1 + r.rng.Uint64N(2), ExpiresMS: expiresMS}
			answer, err := r.w.c.submit(r.w.c.hosts[r.target], r.seat.shard, consensus.Propose(r.seat.id, op), time.Second)
			switch got := [2]uint64{op.KeyDigest, answer.Seq}; {
			case err != nil:
				r.redirect("")
			case winner == [2]uint64{}:
				winner = got
			case winner != got:
				r.w.violation("launch code %d was redeemed twice, with the keys and sequences %v and %v", code, winner, got)
			}
		}
	}
}
