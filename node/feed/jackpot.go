package feed

import (
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/wallet"
	"github.com/edgereel/edgereel/wallet/jackpot"
)

// addJackpot adds what an operation has put into a pool or won from it.
func addJackpot(e *edgereelv1.FeedEvent, op wallet.Op, res *wallet.Result) (err error) {
	switch o := op.(type) {
	case *wallet.Play:
		e.JackpotContributions, err = jackpot.Contributions(o.Jackpot.Terms, res.CostMinor)
	case *wallet.PayJackpot:
		// It can close the round, and consumers ignore the kinds that they do not know.
		e.Kind, e.Jackpot, e.JackpotSeedMinor = wallet.KindPlay.String(), jackpot.PrizeMessage(res.Jackpot), o.SeedMinor
	}
	return err
}
