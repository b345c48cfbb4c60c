package wallet

import "slices"

// StakeLimit bounds the stakes of the wallets of one currency: a minor unit of one is
// worth thousands of another's.
type StakeLimit struct {
	// Operator is the brand it is for; the empty one is for all that have none of
	// their own in this currency.
	Operator      string
	Currency      string
	MinStakeMinor int64
	MaxStakeMinor int64
}

// encodeStakeLimits ends an operation, as encodeLater does.
func encodeStakeLimits(w *writer, limits []StakeLimit) {
	if len(limits) == 0 {
		return
	}
	w.uint(uint64(len(limits)))
	for _, l := range limits {
		w.string(l.Operator)
		w.string(l.Currency)
		w.int(l.MinStakeMinor)
		w.int(l.MaxStakeMinor)
	}
}

func decodeStakeLimits(r *reader) (limits []StakeLimit) {
	if !r.more() {
		return nil
	}
	for range r.items() {
		limits = append(limits, StakeLimit{Operator: r.string(), Currency: r.string(), MinStakeMinor: r.int(), MaxStakeMinor: r.int()})
	}
	r.set(len(limits) != 0)
	return limits
}

// checkLimits looks at the stake limits of a game: those for all wallets, and those for
// some of them.
func (s *Shard) checkLimits(minMinor, maxMinor int64, limits []StakeLimit) error {
	if len(limits) != 0 && s.version < versionFair {
		return refuseRetryable(CodeUnsupportedVersion, "stake limits of a currency need version %d, active is %d", versionFair, s.version)
	}
	if len(limits) > maxStakeLimits {
		return refuse(CodeInvalid, "a game has at most %d stake limits", maxStakeLimits)
	}
	if minMinor <= 0 || maxMinor < minMinor {
		return refuse(CodeInvalid, "a game needs stake limits from 1, the greater one last")
	}
	for i, l := range limits {
		twin := slices.ContainsFunc(limits[:i], func(x StakeLimit) bool { return x.Operator == l.Operator && x.Currency == l.Currency })
		if l.MinStakeMinor <= 0 || l.MaxStakeMinor < l.MinStakeMinor || !validName(l.Currency) || len(l.Operator) > maxNameBytes || twin {
			return refuse(CodeInvalid, "stake limit %d needs a currency, once for each operator, and limits from 1, the greater one last", i)
		}
	}
	return nil
}

// stakes gives the least and the greatest stake that a game takes of a wallet.
func (o *Release) stakes(a *account) (least, greatest int64) {
	least, greatest = o.MinStakeMinor, o.MaxStakeMinor
	for i := range o.StakeLimits {
		l := &o.StakeLimits[i]
		if l.Currency != a.currency.Code || l.Operator != "" && l.Operator != a.operator {
			continue
		}
		if least, greatest = l.MinStakeMinor, l.MaxStakeMinor; l.Operator != "" {
			break
		}
	}
	return least, greatest
}
