package jackpot

import (
	"math/big"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/wallet"
)

// ShareAt is like [Share], for rounds of one cost. The part above the pool's limit adds nothing.
func ShareAt(p *Pool, costMinor int64) *big.Rat {
	share := Share(p)
	if limitMinor := p.MaxCostMinor(); costMinor > limitMinor {
		share.Mul(share, big.NewRat(limitMinor, costMinor))
	}
	return share
}

// LosesUnderEqualShares reports whether a pool would count less of a round's cost after a switch to cap rule 3.
func LosesUnderEqualShares(p Pool) bool {
	switched := p
	switched.CapRule = wallet.CapRuleEqualShares
	return p.HasCap() && switched.MaxCostMinor() < p.MaxCostMinor()
}

// Offered is a pool with the modes that its operator offers in it.
type Offered struct {
	Pool     Pool
	Currency wallet.Currency
	Modes    []*edgereelv1.JackpotMode
}

// OfferedIn returns one pool of a list.
func OfferedIn(list *edgereelv1.ListJackpotsResponse, j *edgereelv1.Jackpot) Offered {
	o := Offered{Pool: PoolsFrom([]*edgereelv1.JackpotPool{j.GetPool()})[0]}
	o.Currency = wallet.Currency{Code: o.Pool.Currency, Exponent: uint8(j.GetExponent())}
	if j.GetCapRule() > 1 {
		o.Pool.CapRule = uint8(j.GetCapRule())
	}
	for _, m := range list.GetModes() {
		if m.GetOperator() == j.GetOperator() && m.GetPool() == o.Pool.ID {
			o.Modes = append(o.Modes, m)
		}
	}
	return o
}

// HasHalvedLimit reports whether cap rule 3 makes the pool count less of a round's cost than its odds allow.
func (o Offered) HasHalvedLimit() bool {
	return o.Pool.CapRule == wallet.CapRuleEqualShares && len(o.Pool.Tiers) > 1
}

// ModesAbove returns the modes in which a round can cost more than limitMinor.
func (o Offered) ModesAbove(limitMinor int64) (modes []*edgereelv1.JackpotMode) {
	for _, m := range o.Modes {
		if m.GetHighestCostMinor() > limitMinor {
			modes = append(modes, m)
		}
	}
	return modes
}

// LowestRTP returns what a mode's most expensive round returns together with the pool.
func LowestRTP(p *Pool, m *edgereelv1.JackpotMode) *big.Rat {
	rtp := ShareAt(p, m.GetHighestCostMinor())
	if own, declared := new(big.Rat).SetString(m.GetGameRtp()); declared {
		rtp.Add(rtp, own)
	}
	return rtp
}
