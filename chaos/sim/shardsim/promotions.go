package shardsim

import (
	"fmt"
	"time"

	"github.com/edgereel/edgereel/audit/history"
	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/wallet"
)

// promoter grants, plays and cancels free rounds, and records chargebacks. It shares its wallet
// with a player of another game.
type promoter struct{ player }

func (p *promoter) run() {
	for n := 0; p.think(4); n++ {
		if p.session == 0 {
			p.opening = "free"
			p.enter()
		} else {
			p.campaign(fmt.Sprint("campaign-", n))
		}
	}
}

// campaign asks for one more round than it grants, and may cancel the grant meanwhile.
func (p *promoter) campaign(id string) {
	const rounds, stakeMinor = 3, 10
	grant := &wallet.GrantFreeRounds{Operator: operator, Wallet: p.seat.id, Currency: p.seat.currency, GrantTerms: wallet.GrantTerms{
		GrantID: id, Games: games, StakeMinor: stakeMinor, Rounds: rounds, MaxWinMinor: 30, ExpiresAtMS: time.Now().Add(time.Minute).UnixMilli(),
	}}
	if p.send(history.KindGrantFreeRounds, id, 0, grant).Effect != history.Applied {
		return
	}
	for range rounds + 1 {
		if !p.think(2) {
			return
		}
		if p.stake == 0 { // otherwise the previous step must be retried unchanged
			p.mode, p.stake, p.grantID = modeBase, stakeMinor, id
		}
		p.play()
		if p.rng.IntN(6) == 0 {
			p.send(history.KindCancelFreeRounds, id, 0, &wallet.CancelFreeRounds{Operator: operator, Wallet: p.seat.id, GrantID: id})
		}
	}
	p.send(history.KindGrantFreeRounds, id, 0, grant)
	cash := wallet.Cash{Operator: operator, Wallet: p.seat.id, TransactionID: id, AmountMinor: 1 + p.rng.Int64N(100), Currency: p.seat.currency}
	p.send(history.KindChargeback, id, cash.AmountMinor, &wallet.Chargeback{Cash: cash})
}

func (p *promoter) send(kind, key string, amountMinor int64, op wallet.Op) history.Record {
	return p.decide(p.seat, request{kind: kind, key: key, amount: amountMinor, task: consensus.Propose(p.seat.id, op)}, patience)
}
