package wallet

import "slices"

// A free round costs its player nothing. Its stake moves from the promotion account to the
// game account and never enters escrow, so no resolution can pay it out. Each step's win is
// capped before it is posted. The Play operation keeps the game's own win, for replay.

// FreeResult is the part of a Result that concerns a grant. It is zero if there is none.
type FreeResult struct {
	GrantID         string
	RoundsLeft      uint32
	RoundsCancelled uint32
	// StakeMinor is what the promotion account paid. It is negative for a refund.
	StakeMinor int64
	// CappedMinor and RoundCappedMinor are what the game won beyond the grant's maximum, in
	// this step and in the round so far. Result.WinMinor and RoundWinMinor exclude them.
	CappedMinor      int64
	RoundCappedMinor int64
}

func (f *FreeResult) encode(w *writer) {
	w.string(f.GrantID)
	w.uint(uint64(f.RoundsLeft))
	w.uint(uint64(f.RoundsCancelled))
	w.int(f.StakeMinor)
	w.int(f.CappedMinor)
	w.int(f.RoundCappedMinor)
}

func (f *FreeResult) decode(r *reader) {
	f.GrantID, f.RoundsLeft, f.RoundsCancelled = r.string(), r.uint32(), r.uint32()
	f.StakeMinor, f.CappedMinor, f.RoundCappedMinor = r.int(), r.int(), r.int()
	r.set(f.GrantID != "")
}

// gameWin and gameCostMinor are the round's amounts as the game sees them.
func (o *round) gameWin() exact { return o.win.plus(o.capped) }

func (o *round) gameCostMinor() int64 {
	if o.grantID != "" {
		return o.stakeMinor
	}
	return o.costMinor
}

// plainCostX100 is the cost of a mode that buys no feature.
const plainCostX100 = 100

// checkFreeRound returns a refusal unless the requested grant pays for a new round.
func (s *Shard) checkFreeRound(a *account, game string, mode Mode, req *PlayRequest) error {
	g := s.grantsOf(a).find(req.GrantID)
	switch {
	case g == nil:
		return refuse(CodeNoFreeRounds, "the wallet has no active grant %.64q", req.GrantID)
	case g.state(s.nowMS) != GrantActive:
		return refuse(CodeNoFreeRounds, "grant %q has ended: %s", g.GrantID, g.state(s.nowMS))
	case !slices.Contains(g.Games, game):
		return refuse(CodeNoFreeRounds, "grant %q is not for game %q", g.GrantID, game)
	case req.StakeMinor != g.StakeMinor:
		return refuse(CodeNoFreeRounds, "grant %q is for a stake of %s, not %s", g.GrantID, a.currency.Text(g.StakeMinor), a.currency.Text(req.StakeMinor))
	case mode.CostX100 != plainCostX100:
		return refuse(CodeNoFreeRounds, "mode %q does not cost exactly one stake, so it cannot be played for free", mode.Name)
	}
	b := s.readBooks(a)
	limit, limitErr := Mul(g.StakeMinor, mode.MaxWinX)
	_, wonErr := wide{}.add(g.won.roundedUp()).add(a.exposure()).add(limit).narrow()
	_, promotionErr := Add(b.of(housePromotion).minor, -g.StakeMinor)
	_, gameErr := Add(b.of(houseGame).minor, g.StakeMinor)
	if limitErr != nil || wonErr != nil || promotionErr != nil || gameErr != nil {
		return refuse(CodeOverflow, "the free round would overflow 64 bits")
	}
	return nil
}

// payableWin limits the win of a free round to what is left of its grant's maximum.
func (s *Shard) payableWin(a *account, r *round, win exact) exact {
	if r.grantID == "" {
		return win
	}
	g := s.grantsOf(a).find(r.grantID)
	if left := (exact{minor: g.MaxWinMinor}).minus(g.won); g.MaxWinMinor != 0 && left.less(win) {
		return left
	}
	return win
}

// postFreeStep posts a step of a free round and charges it to the grant. Because every step is
// charged at once, concurrent rounds share one maximum win.
func (s *Shard) postFreeStep(a *account, r *round, o *Play, credit *stepCredit) (free FreeResult, err error) {
	list := s.grantsOf(a)
	g, win := list.find(r.grantID), credit.postedMinor
	if o.Closed {
		err = s.payOut(a, r.win.minor, r.win.minor+win, o.StakeMinor)
	} else {
		b := s.booksOf(a)
		err = s.post(posting{house: b.of(houseEscrow), delta: win}, posting{house: b.of(houseGame), delta: o.StakeMinor - win},
			posting{house: b.of(housePromotion), delta: -o.StakeMinor})
	}
	if err != nil {
		return free, err
	}
	if o.StakeMinor != 0 {
		g.played++
	}
	cappedBeforeMinor := r.capped.minor
	g.won, r.capped = g.won.plus(credit.win), r.capped.plus(o.win().minus(credit.win))
	s.setGrants(a, list)
	return FreeResult{
		GrantID: g.GrantID, RoundsLeft: g.roundsLeft(s.nowMS), StakeMinor: o.StakeMinor,
		CappedMinor: r.capped.minor - cappedBeforeMinor, RoundCappedMinor: r.capped.minor,
	}, nil
}

// freeResult describes a grant for an operation that does not change it.
func (s *Shard) freeResult(a *account, grantID string, roundCappedMinor int64) FreeResult {
	if grantID == "" {
		return FreeResult{}
	}
	return FreeResult{GrantID: grantID, RoundsLeft: s.grantsOf(a).find(grantID).roundsLeft(s.nowMS), RoundCappedMinor: roundCappedMinor}
}

// refundFreeRound voids the round's wins, and returns its stake to the promotion account and
// the round to its grant.
func (s *Shard) refundFreeRound(a *account, r *round) (FreeResult, error) {
	if err := s.payOut(a, r.win.minor, 0, -r.stakeMinor); err != nil {
		return FreeResult{}, err
	}
	list := s.grantsOf(a)
	g := list.find(r.grantID)
	g.played--
	g.won = g.won.minus(r.win)
	s.setGrants(a, list)
	return FreeResult{GrantID: g.GrantID, RoundsLeft: g.roundsLeft(s.nowMS), StakeMinor: -r.stakeMinor}, nil
}
