package wallet

import (
	"cmp"
	"fmt"
	"slices"
)

// PayJackpot adds the registry's award to the round of the shard's oldest claim, and closes the
// round if its module did. No block, limit or setting refuses it. It requires version 8.
type PayJackpot struct {
	Meta
	Wallet ID
	Claim  ClaimID
	// The prize is the seed plus a range of the pot's total. Number is the win's position among
	// those of the pot. All four are 0 if a capped pot did not drop.
	SeedMinor, FromMinor, ToMinor int64
	Number                        uint64
	// Reading is the registry's view of the pot just before it decided a claim under cap rule 2.
	// It requires version 9.
	Reading PotReading
}

// Kind implements Op.
func (*PayJackpot) Kind() Kind { return KindPayJackpot }

// PrizeMinor returns what the round wins.
func (o *PayJackpot) PrizeMinor() int64 { return o.SeedMinor + o.ToMinor - o.FromMinor }

func (o *PayJackpot) encode(w *writer) {
	o.Meta.encode(w)
	w.id(o.Wallet)
	w.claimID(o.Claim)
	w.int(o.SeedMinor)
	w.int(o.FromMinor)
	w.int(o.ToMinor)
	w.uint(o.Number)
	if o.Reading != (PotReading{}) {
		w.byte(tagReading)
		w.reading(o.Reading)
	}
}

func (o *PayJackpot) fieldsVersion() uint8 {
	if o.Reading != (PotReading{}) {
		return versionCapRule
	}
	return versionJackpots
}

func (o *PayJackpot) decode(r *reader) {
	o.Meta.decode(r)
	o.Wallet, o.Claim = r.id(), r.claimID()
	o.SeedMinor, o.FromMinor, o.ToMinor, o.Number = r.int(), r.int(), r.int(), r.uint()
	if o.Reading = (PotReading{}); r.tagged(tagReading) {
		o.Reading = r.potReading()
		r.set(o.Reading != PotReading{})
	}
}

// decides reports whether the award follows from a claim's reading. Only cap rule 2 has one.
func (o *PayJackpot) decides(c *JackpotClaim) bool {
	switch {
	case c.Capped == CappedClaim{}:
		return o.Reading == PotReading{}
	case !o.Reading.valid():
		return false
	case c.PotAt(o.Reading) < c.Capped.DropsAtMinor:
		return o.Number == 0
	}
	return o.Number == o.Reading.Wins+1
}

func (o *PayJackpot) fits(t JackpotTier) bool {
	if o.Number == 0 {
		return t.CapMinor != 0 && o.SeedMinor == 0 && o.FromMinor == 0 && o.ToMinor == 0
	}
	return o.SeedMinor == t.SeedMinor && o.FromMinor >= 0 && o.ToMinor >= o.FromMinor &&
		o.ToMinor-o.FromMinor <= cmp.Or(t.CapMinor, MaxPrizeMinor)-t.SeedMinor
}

func (o *PayJackpot) apply(s *Shard) (*Result, error) {
	if len(s.claims) == 0 || s.claims[0].ID != o.Claim || s.claims[0].Wallet != o.Wallet {
		return nil, refuseRetryable(CodeStaleEvaluation, "jackpot claim %d is not the next one to pay", o.Claim.Seq)
	}
	claim := s.claims[0]
	if !o.fits(claim.Tier) || !o.decides(&claim) {
		return nil, refuse(CodeInvalid, "the award does not fit the terms of %s", claim.Pot)
	}
	a, ses, err := s.claimant(&claim)
	if err != nil {
		return nil, err
	}
	res, err := s.addPrize(a, ses, o.PrizeMinor())
	if err != nil {
		return nil, err
	}
	res.Jackpot = JackpotResult{Pool: claim.Pot.Pool, Tier: claim.Pot.Tier, ClaimSeq: o.Claim.Seq, PrizeMinor: o.PrizeMinor()}
	c := s.pots[claim.Pot]
	c.PaidMinor += o.ToMinor - o.FromMinor
	c.PaidToMinor, c.LastNumber = max(c.PaidToMinor, o.ToMinor), max(c.LastNumber, o.Number)
	s.claims = slices.Delete(s.claims, 0, 1)
	if claim.Capped != (CappedClaim{}) {
		res.PotMinor = claim.PotAt(o.Reading)
		if claim.ID.Epoch == s.epoch { // an older claim may have its reading from before the restore
			s.learnPot(claim.Pot, o.readingAfter(res.PotMinor))
		}
	}
	return res, nil
}

func (o *PayJackpot) readingAfter(potMinor int64) PotReading {
	if o.Number == 0 {
		return o.Reading
	}
	return PotReading{o.Reading.OthersMinor, min(o.Reading.SpentMinor+potMinor-o.SeedMinor, maxReadingMinor), o.Number}
}

// claimant returns the wallet and the session whose round waits for a claim.
func (s *Shard) claimant(c *JackpotClaim) (*account, *session, error) {
	if a := s.account(c.Wallet); a != nil && s.pots[c.Pot] != nil {
		if ses := a.sessionOfRound(c.Round); ses != nil && ses.round.jackpot.Pending {
			return a, ses, nil
		}
	}
	return nil, nil, fmt.Errorf("no round waits for jackpot claim %d: %w", c.ID.Seq, ErrDamaged)
}

// addPrize posts a prize like the win of a further step.
func (s *Shard) addPrize(a *account, ses *session, prizeMinor int64) (*Result, error) {
	r, beforeMinor := ses.round, a.balance
	closes := r.nextActions == 0
	credit := r.credit(exact{}, closes, a.carryFraction)
	if err := s.postPaidStep(a, r, prizeMinor+credit.carriedMinor, false, closes); err != nil {
		return nil, err
	}
	s.dropRound(a, r)
	if r.jackpot.Pending, r.jackpot.PrizeMinor = false, prizeMinor; prizeMinor == 0 {
		r.jackpot = JackpotResult{}
	}
	roundWinMinor := r.wonMinor() + credit.carriedMinor
	if a.held += prizeMinor; closes {
		a.held -= r.costMinor + r.wonMinor()
		ses.round = nil
		s.countPayout(a, r, roundWinMinor)
		s.countRound(r)
	} else {
		s.holdRound(a, r)
	}
	a.seq++
	res := s.walletResult(a)
	res.BalanceBeforeMinor, res.WinMinor, res.RoundWinMinor = beforeMinor, prizeMinor+credit.carriedMinor, roundWinMinor
	res.Carry = CarryResult{BeforeFraction: a.carryFraction, Fraction: credit.carryFraction, RoundWinFraction: r.win.fraction, CarriedMinor: credit.carriedMinor}
	res.Reality, res.Casino = s.realityCheck(a), s.followRound(a, roundChange{game: ses.game, round: r, closed: closes, paidMinor: roundWinMinor})
	res.Game, res.Session, res.Round, res.Step = ses.game, ses.number, r.number, ses.decided
	res.RoundOpen, res.NextActions, res.Digest = !closes, r.nextActions, r.digest
	a.carryFraction = credit.carryFraction
	if step := ses.step(ses.decided); step != nil {
		step.saved.seq = s.seq + 1 // a retry recalls this record, which leads to the step's own
	}
	if closes && ses.dead {
		s.endSession(a, ses)
	}
	return res, nil
}

// JoinPrize combines the results of a hit and its PayJackpot into the one step that the player sees.
// It has the position and the balances of pay.
func JoinPrize(play, pay *Result) *Result {
	res := *pay
	res.Kind, res.Repeat, res.Nonce, res.DrawsDigest = play.Kind, play.Repeat, play.Nonce, play.DrawsDigest
	res.CostMinor, res.WinMinor = play.CostMinor, play.WinMinor+pay.WinMinor
	res.Carry.UnitStake, res.Carry.StakeMinor = play.Carry.UnitStake, play.Carry.StakeMinor
	return &res
}
