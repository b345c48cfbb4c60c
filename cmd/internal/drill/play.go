package drill

import (
	"context"
	"errors"
	"fmt"
	"math/bits"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
)

const (
	currency     = "EUR"
	depositMinor = 100_000_000
	maxSteps     = 10_000
)

// play registers a player of the drill's own operator and settles one round.
func (d *Drill) play(ctx context.Context) (string, error) {
	operator := d.scratch.client.Operator(d.scratch.token)
	opened, err := operator.OpenWallet(ctx, &edgereelv1.OpenWalletRequest{Player: scratchName, Currency: currency, HomeRegion: scratchName})
	if err != nil {
		return "", err
	}
	wallet := opened.GetWallet().GetWallet()
	if _, err := operator.Deposit(ctx, &edgereelv1.DepositRequest{Wallet: wallet, TransactionId: scratchName, AmountMinor: depositMinor, Currency: currency}); err != nil {
		return "", err
	}
	issued, err := operator.IssuePlayerToken(ctx, &edgereelv1.IssuePlayerTokenRequest{Wallet: wallet, Player: scratchName, TtlSeconds: 3600})
	if err != nil {
		return "", err
	}
	player := d.scratch.client.Player(issued.GetToken(), wallet)
	games, err := player.ListGames(ctx)
	if err != nil {
		return "", err
	}
	var refusals error
	for _, game := range games.GetGames() {
		if !game.GetEnabled() || len(game.GetModes()) == 0 {
			continue
		}
		session, err := player.Sit(ctx, game.GetId(), scratchName)
		var first *edgereelv1.PlayResponse
		if err == nil {
			first, err = session.Play(ctx, client.Bet{Mode: game.GetModes()[0].GetName(), StakeMinor: game.GetStakeMultipleMinor()})
		}
		if err == nil {
			return "a new player settled a round of " + game.GetId(), settle(ctx, session, first)
		}
		// A stake limit or a canary share may exclude this player from one game.
		refusals = errors.Join(refusals, fmt.Errorf("play %s: %w", game.GetId(), err))
	}
	if refusals == nil {
		return "", skipped("no game is enabled")
	}
	return "", refusals
}

// settle plays a round to its end and checks the balance.
func settle(ctx context.Context, session *client.Session, step *edgereelv1.PlayResponse) (err error) {
	costMinor := step.GetCostMinor()
	for n := 0; step.GetRoundOpen() && step.GetIncident() == "" && n < maxSteps; n++ {
		if step, err = session.Play(ctx, client.Bet{Action: uint32(bits.TrailingZeros32(step.GetNextActions()))}); err != nil {
			return err
		}
		costMinor += step.GetCostMinor()
	}
	switch want := depositMinor - costMinor + step.GetRoundWinMinor(); {
	case step.GetIncident() != "":
		return fmt.Errorf("the game failed: %s", step.GetIncident())
	case step.GetRoundOpen():
		return fmt.Errorf("the round is still open after %d steps", maxSteps)
	case step.GetBalanceMinor() != want:
		return fmt.Errorf("the round left a balance of %d instead of %d", step.GetBalanceMinor(), want)
	}
	return nil
}
