package wallet

import (
	"crypto/sha256"
	"slices"
)

// GrantFreeRounds gives a wallet rounds whose stakes the operator's promotion account pays.
// No money moves until one is played.
type GrantFreeRounds struct {
	Meta
	Operator string
	Wallet   ID
	Currency string
	GrantTerms
}

// Kind implements Op.
func (*GrantFreeRounds) Kind() Kind { return KindGrantFreeRounds }

func (o *GrantFreeRounds) encode(w *writer) {
	o.Meta.encode(w)
	w.string(o.Operator)
	w.id(o.Wallet)
	w.string(o.Currency)
	w.string(o.GrantID)
	w.uint(uint64(len(o.Games)))
	for _, game := range o.Games {
		w.string(game)
	}
	w.int(o.StakeMinor)
	w.uint(uint64(o.Rounds))
	w.int(o.ExpiresAtMS)
	w.int(o.MaxWinMinor)
}

func (o *GrantFreeRounds) decode(r *reader) {
	o.Meta.decode(r)
	o.Operator, o.Wallet, o.Currency, o.GrantID = r.string(), r.id(), r.string(), r.string()
	for range r.items() {
		o.Games = append(o.Games, r.string())
	}
	o.StakeMinor, o.Rounds, o.ExpiresAtMS, o.MaxWinMinor = r.int(), r.uint32(), r.int(), r.int()
}

// digest hashes the fields that a retry must repeat. The order of the games does not matter.
func (o *GrantFreeRounds) digest() Hash {
	body := *o
	body.Meta, body.Games = Meta{}, slices.Sorted(slices.Values(o.Games))
	return sha256.Sum256(append([]byte{domainRequest}, EncodeOp(&body)...))
}

func (o *GrantFreeRounds) decided(s *Shard) (*Result, error) {
	if err := s.checkOwner(o.Operator, o.Wallet); err != nil {
		return nil, err
	}
	if res, err := s.decidedCash(purposeKey(o.Wallet, o.GrantID, purposeGrant), o.digest); res != nil || err != nil {
		return res, err
	}
	return nil, o.checkBounds()
}

// checkOwner may run before an idempotency key is looked up, because a wallet's operator
// never changes.
func (s *Shard) checkOwner(operator string, wallet ID) error {
	switch a := s.account(wallet); {
	case a == nil:
		return refuse(CodeUnknownWallet, "no wallet %s", wallet)
	case a.operator != operator:
		return refuse(CodeWrongOperator, "the wallet belongs to another operator")
	}
	return nil
}

func (o *GrantTerms) checkBounds() error {
	switch {
	case !validName(o.GrantID):
		return refuse(CodeInvalid, "a grant id must have 1 to %d bytes", maxNameBytes)
	case len(o.Games) == 0 || len(o.Games) > maxGrantGames || slices.ContainsFunc(o.Games, func(game string) bool { return !validName(game) }):
		return refuse(CodeInvalid, "a grant needs 1 to %d games, with ids of 1 to %d bytes", maxGrantGames, maxNameBytes)
	case o.Rounds == 0 || o.Rounds > maxGrantRounds:
		return refuse(CodeInvalid, "the grant has %d rounds; it must have 1 to %d", o.Rounds, maxGrantRounds)
	case o.StakeMinor <= 0 || o.StakeMinor > maxCashMinor/int64(o.Rounds):
		return refuse(CodeBadStake, "the stake is %d minor units; it must be 1 to %d", o.StakeMinor, maxCashMinor/int64(o.Rounds))
	case o.MaxWinMinor < 0:
		return refuse(CodeInvalid, "the maximum win must not be negative")
	}
	return nil
}

func (o *GrantFreeRounds) apply(s *Shard) (*Result, error) {
	if res, err := o.decided(s); res != nil || err != nil {
		return res, err
	}
	if err := o.checkOrigin(); err != nil {
		return nil, err
	}
	a := s.account(o.Wallet)
	if err := o.checkPlayable(s, a); err != nil {
		return nil, err
	}
	list, inUse := s.grantsToKeep(a)
	if inUse >= maxGrants {
		return nil, refuse(CodeTooManyGrants, "the wallet already has %d grants in use", inUse)
	}
	s.setGrants(a, append(list, grant{GrantTerms: o.GrantTerms}))
	s.keepCash(purposeKey(o.Wallet, o.GrantID, purposeGrant), &cashRecord{request: s.cashDigest(o.digest())})
	a.seq++
	res := s.walletResult(a)
	res.Free = FreeResult{GrantID: o.GrantID, RoundsLeft: o.Rounds}
	return res, nil
}

// checkPlayable refuses a grant that the player could not use.
func (o *GrantFreeRounds) checkPlayable(s *Shard, a *account) error {
	const dayMS = 24 * 60 * 60 * 1000
	switch {
	case o.Currency != a.currency.Code:
		return refuse(CodeWrongCurrency, "the wallet holds %s, not %q", a.currency.Code, o.Currency)
	case o.ExpiresAtMS <= s.nowMS || o.ExpiresAtMS > s.nowMS+maxGrantDays*dayMS:
		return refuse(CodeInvalid, "a grant must expire within the next %d days", maxGrantDays)
	}
	for _, name := range o.Games {
		g := s.games[name]
		if g == nil {
			return refuse(CodeUnknownGame, "no game %q", name)
		}
		switch offer, offered := s.offerTo(a, name); {
		case !offered:
			return s.operators[a.operator].notOffered(name, a.currency.Code)
		case !offer.allowsCost(o.StakeMinor):
			return refuse(CodeStakeLimit, "the stake is %s; a round of game %q may cost at most %s", a.currency.Text(o.StakeMinor), name, a.currency.Text(offer.Bets.MaxRoundCostMinor))
		}
		if least, greatest := s.stakes(&g.release, a); o.StakeMinor < least || o.StakeMinor > greatest {
			return refuse(CodeStakeLimit, "the stake is %s; game %q takes %s to %s", a.currency.Text(o.StakeMinor), name, a.currency.Text(least), a.currency.Text(greatest))
		}
	}
	return a.blocked(BlockedPlay, s.ClockMS())
}

// grantsToKeep returns the grants that are active or have an open round, which inUse counts,
// and the latest of the others.
func (s *Shard) grantsToKeep(a *account) (kept grants, inUse int) {
	for _, g := range slices.Backward(s.grantsOf(a)) {
		open := slices.ContainsFunc(a.sessions, func(ses *session) bool { return ses.round != nil && ses.round.grantID == g.GrantID })
		if open || g.state(s.nowMS) == GrantActive {
			inUse++
		} else if len(kept)-inUse == retainedGrants {
			continue
		}
		kept = append(kept, g)
	}
	slices.Reverse(kept)
	return kept, inUse
}
