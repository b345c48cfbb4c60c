package canary

import (
	"math"

	"github.com/edgereel/edgereel/wallet"
)

// bets is the number of bet sizes that choiceTail averages. Each is half the previous one.
const bets = 24

// choiceTail bounds the one-sided p-value of the mean return in a mode with player choices.
// The report's distribution is of no use there, because it belongs to one strategy, and players
// who gamble have a far greater variance. The bound assumes only that each round's return x is
// between 0 and the maximum win, and that its expectation is between Worst and Best.
//
// It bets against the limit that the mean has crossed. For a correct game, the product of
// 1 + bet*(x-limit) over all rounds has an expectation of at most 1, so its reciprocal is a
// p-value (Markov's inequality). The product's logarithm is a linear term, which the total
// return determines, minus a convex penalty, which is largest at an end of each win class.
func (l *Law) choiceTail(t *wallet.Tally, mean float64) float64 {
	greatest := max(l.greatest, l.atoms[len(l.atoms)-1].x)
	var limit, bet float64
	switch {
	case mean > l.Best:
		limit = max(l.Best, rounding)
		bet = 1 / limit
	case mean < l.Worst-rounding:
		limit, bet = l.Worst-rounding, -1/greatest
	default:
		return 1
	}
	penalty := func(x float64) float64 {
		gain := bet * (min(x, greatest) - limit)
		return gain - math.Log1p(gain)
	}
	var sum float64
	for range bets {
		bet /= 2
		logProduct := bet * (mean - limit) * float64(t.Rounds)
		for class, count := range t.Counts {
			low, high := float64(wallet.ClassFrom(class))/1e6, greatest
			if class < wallet.Classes-1 {
				high = float64(wallet.ClassFrom(class+1)) / 1e6
			}
			logProduct -= float64(count) * max(penalty(low), penalty(high))
		}
		sum += math.Exp(logProduct)
	}
	return min(1, bets/sum)
}
