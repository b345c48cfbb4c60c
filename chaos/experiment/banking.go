package experiment

import (
	"context"
	"fmt"
	"slices"

	"github.com/edgereel/edgereel/audit/load"
	"github.com/edgereel/edgereel/chaos/experiment/banking"
)

// startBanking reads the players' wallets and makes small payments until ctx is canceled. These
// calls bypass the meter, so that the steady state cannot hold while nobody can play.
func (r *run) startBanking(ctx context.Context, players load.Config) {
	payable := slices.DeleteFunc(slices.Clone(players.Seats), func(s load.Seat) bool {
		_, funded := r.funded.Load(s.Wallet)
		return !funded
	})
	r.banking.Go(func() {
		err := banking.Run(ctx, banking.Config{
			Client: players.Client, Seats: players.Seats, Payable: payable, OperatorToken: players.OperatorToken,
			Currency: currency, Seed: players.Seed, Record: r.record,
		})
		if err != nil {
			r.event(Event{Kind: EventTrouble, Text: fmt.Sprintf("the reads and payments did not finish: %v", err)})
		}
	})
}
