package experiment

import (
	"context"
	"fmt"
	"slices"

	"github.com/edgereel/edgereel/chaos/internal/banking"
	"github.com/edgereel/edgereel/chaos/load"
	"github.com/edgereel/edgereel/client"
)

// startBanking reads the players' wallets and makes small payments until ctx is canceled. These
// calls bypass the meter, so that the steady state cannot hold while nobody can play.
func (r *run) startBanking(ctx context.Context, seats []load.Seat) {
	payable := slices.DeleteFunc(slices.Clone(seats), func(s load.Seat) bool {
		_, funded := r.funded.Load(s.Wallet)
		return !funded
	})
	r.banking.Go(func() {
		err := banking.Run(ctx, banking.Config{
			Client: r.access, Seats: seats, Payable: payable, OperatorToken: r.token, Currency: currency, Seed: r.cfg.Seed, Record: r.record,
		})
		if err != nil {
			r.event(Event{Kind: EventTrouble, Text: fmt.Sprintf("the reads and payments did not finish: %v", err)})
		}
	})
}
