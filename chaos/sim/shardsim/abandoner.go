package shardsim

import (
	"time"

	"github.com/edgereel/edgereel/wallet"
)

// abandoner is a player who leaves every open round. It then takes the steps that the
// leader's sweep would, which the ledger accepts only after the operator's term.
type abandoner struct{ player }

func (a *abandoner) run() {
	for a.opening = "abandoned"; a.think(3); {
		switch {
		case a.session == 0:
			a.enter()
		case a.open:
			a.playOut()
		default:
			a.play()
		}
	}
}

func (a *abandoner) playOut() {
	step := wallet.PlayRequest{Wallet: a.seat.id, Session: a.session, Step: a.step, Person: wallet.ExpiryActor}
	a.staleEvaluation.due.Store(false)
	answer, err := a.w.c.submit(a.w.c.hosts[a.target], a.seat.shard, a.w.c.play(step, a.staleEvaluation), time.Second)
	if err != nil {
		a.redirect("")
		return
	}
	a.step, a.open = a.step+1, answer.RoundOpen
}
