package table

import (
	"math/big"
	"slices"
)

// Prize is one possible win in a bet mode, with its weight.
type Prize struct {
	// PayoutX100 is the win in hundredths of the stake.
	PayoutX100 uint64
	// Weight divided by the mode's total weight is the probability of this win.
	Weight uint64
}

// Returns holds a mode's exact figures. RTP and Variance are per unit of a round's
// cost.
type Returns struct {
	Rows                        int
	TotalWeight                 uint64
	RTP, HitFrequency, Variance *big.Rat
	MaxWinX                     *big.Rat
	// Prizes lists the distinct wins in increasing order, including a win of zero.
	Prizes []Prize
}

// Exact computes a mode's figures from its weights. It returns
// gamelogic.ErrUnknownMode if there is no such mode.
func (g *Game) Exact(name string) (Returns, error) {
	m, err := g.mode(name)
	if err != nil {
		return Returns{}, err
	}
	return exact(len(m.rows), m.CostX100, func(at int) Prize { return Prize{m.rows[at].payoutX100, m.weight(at)} }), nil
}

// exact computes a mode's RTP, variance and other statistics. It uses integer sums and
// fractions, so nothing is rounded.
func exact(rows int, costX100 int64, prize func(row int) Prize) Returns {
	byPayout := map[uint64]uint64{}
	var total uint64
	for at := range rows {
		if r := prize(at); r.Weight > 0 {
			byPayout[r.PayoutX100] += r.Weight
			total += r.Weight
		}
	}
	res := Returns{Rows: rows, TotalWeight: total}
	sum, squares, hits, most := new(big.Int), new(big.Int), new(big.Int), uint64(0)
	for payout, weight := range byPayout {
		res.Prizes = append(res.Prizes, Prize{PayoutX100: payout, Weight: weight})
		p, w := new(big.Int).SetUint64(payout), new(big.Int).SetUint64(weight)
		wp := new(big.Int).Mul(w, p)
		sum.Add(sum, wp)
		squares.Add(squares, wp.Mul(wp, p))
		if payout > 0 {
			hits.Add(hits, w)
		}
		most = max(most, payout)
	}
	slices.SortFunc(res.Prizes, func(a, b Prize) int {
		if a.PayoutX100 < b.PayoutX100 {
			return -1
		}
		return 1
	})
	all, cost := new(big.Int).SetUint64(total), big.NewInt(costX100)
	if total == 0 {
		all.SetInt64(1)
	}
	res.HitFrequency = new(big.Rat).SetFrac(hits, all)
	res.RTP = new(big.Rat).SetFrac(sum, new(big.Int).Mul(all, cost))
	second := new(big.Rat).SetFrac(squares, new(big.Int).Mul(all, new(big.Int).Mul(cost, cost)))
	res.Variance = second.Sub(second, new(big.Rat).Mul(res.RTP, res.RTP))
	res.MaxWinX = new(big.Rat).SetFrac(new(big.Int).SetUint64(most), cost)
	return res
}
