package wallet

import "slices"

// StakeLimit sets the range of stakes for one currency. A single range cannot fit all
// currencies, because the values of their minor units differ by factors of thousands.
type StakeLimit struct {
	// Operator is the brand that the limit applies to. If it is empty, the limit is
	// the default for the currency.
	Operator      string
	Currency      string
	MinStakeMinor int64
	MaxStakeMinor int64
}

// encodeStakeLimits writes the limits as an optional trailing field, so it must be
// called last.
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

// checkLimits validates a game's default stake range and its per-currency limits.
func (s *Shard) checkLimits(minMinor, maxMinor int64, limits []StakeLimit) error {
	if len(limits) != 0 && s.version < versionFair {
		return refuseRetryable(CodeUnsupportedVersion, "per-currency stake limits need ledger version %d, but version %d is active", versionFair, s.version)
	}
	if len(limits) > maxStakeLimits {
		return refuse(CodeInvalid, "a game may have at most %d stake limits", maxStakeLimits)
	}
	if minMinor <= 0 || maxMinor < minMinor {
		return refuse(CodeInvalid, "a game's minimum stake must be at least 1 and must not exceed its maximum")
	}
	for i, l := range limits {
		duplicate := slices.ContainsFunc(limits[:i], func(x StakeLimit) bool { return x.Operator == l.Operator && x.Currency == l.Currency })
		if l.MinStakeMinor <= 0 || l.MaxStakeMinor < l.MinStakeMinor || !validName(l.Currency) || len(l.Operator) > maxNameBytes || duplicate {
			return refuse(CodeInvalid, "stake limit %d needs a currency that is unique for its operator, and a minimum between 1 and its maximum", i)
		}
	}
	return nil
}

// stakes returns the game's minimum and maximum stake for a wallet.
func (s *Shard) stakes(game *Release, a *account) (least, greatest int64) {
	return game.Stakes(s.operators[a.operator], a.currency.Code)
}

// Stakes returns the game's minimum and maximum stake for an operator in a currency. If the
// minimum is the higher one, the game cannot be played.
func (o *Release) Stakes(profile *Operator, currency string) (least, greatest int64) {
	if own, ok := profile.OwnCurrency(currency); ok {
		return max(o.MinStakeMinor, own.MinStakeMinor), own.MaxStakeMinor
	}
	least, greatest = o.MinStakeMinor, o.MaxStakeMinor
	for i := range o.StakeLimits {
		l := &o.StakeLimits[i]
		if l.Currency != currency || l.Operator != "" && (profile == nil || l.Operator != profile.Operator) {
			continue
		}
		if least, greatest = l.MinStakeMinor, l.MaxStakeMinor; l.Operator != "" {
			break
		}
	}
	return least, greatest
}
