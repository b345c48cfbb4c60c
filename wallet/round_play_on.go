package wallet

import "math/bits"

// PreparePlayOn prepares the next step of a round that staff finish on the player's
// behalf. The caller must fill in the action and choice from the game's declared
// strategy. If the round has already been finished this way, by anyone, it returns the
// result of the last step.
func (s *Shard) PreparePlayOn(r Ref, person string) (PlayRequest, Evaluation, *Result, error) {
	a := s.account(r.Wallet)
	if a == nil {
		return PlayRequest{}, Evaluation{}, nil, refuse(CodeUnknownWallet, "no wallet %s", r.Wallet)
	}
	ses := a.sessionOfRound(r.Number)
	if ses == nil {
		for _, w := range a.approvals {
			if w.round == r.Number && w.resolution == PlayOn {
				return PlayRequest{}, Evaluation{}, s.repeatResult(savedResult{seq: w.seq}), nil
			}
		}
		return PlayRequest{}, Evaluation{}, nil, a.notOpenError(r.Number)
	}
	switch {
	case ses.dead || !s.canPlayOn(ses.round): // checked here because a new epoch may have ended the session
		return PlayRequest{}, Evaluation{}, nil, refuse(CodeRoundFrozen, "round %s is frozen and cannot be played on: two approvers must resolve it", r)
	case person == "": // without a person the step would count as the player's own
		return PlayRequest{}, Evaluation{}, nil, refuse(CodeInvalid, "playing a round on needs the name of an approver")
	}
	req := PlayRequest{
		Wallet: r.Wallet, Session: ses.number, Step: ses.decided + 1, Person: person,
		Action: uint32(bits.TrailingZeros32(ses.round.nextActions)), // a valid placeholder until the strategy chooses
	}
	ev, repeat, err := s.PreparePlay(req)
	return req, ev, repeat, err
}

// canPlayOn reports whether the declared strategy may continue r. Since version 6, that
// includes a round that staff have frozen, so that one person cannot void its remaining steps.
func (s *Shard) canPlayOn(r *round) bool {
	return !r.frozen || r.stopped && s.version >= versionExpiry
}

// mayDecide returns a refusal if the requester may not take a step. An empty person
// means the player, who must not be blocked. Otherwise person is a staff member, who
// may act only on an open round that mayEnd allows staff to end.
func (s *Shard) mayDecide(a *account, ses *session, person string) error {
	switch {
	case person == "":
		return a.blocked(BlockedPlay, s.ClockMS())
	case !validName(person):
		return refuse(CodeInvalid, "an approver's name may have at most %d bytes", maxNameBytes)
	case ses.round == nil:
		return refuse(CodeUnknownRound, "no round is open in session %s", Ref{a.id, ses.number})
	}
	return s.mayEnd(a, ses)
}

// mayEnd refuses to let staff end a round that its player can still play.
func (s *Shard) mayEnd(a *account, ses *session) error {
	if !ses.round.frozen && !s.abandoned(a, ses) && a.blocked(BlockedPlay, s.ClockMS()) == nil {
		return refuse(CodeRoundNotFrozen, "round %s can still be played", Ref{a.id, ses.round.number})
	}
	return nil
}

// notOpenError returns the refusal for a staff request about a round that is not open,
// if the request matches no stored approval. If the wallet's list of approvals is
// full, the request may be a retry whose approval was applied and later evicted, so
// the effect is Unknown.
func (a *account) notOpenError(round uint64) error {
	r := Ref{a.id, round}
	if len(a.approvals) >= retainedWords && round != 0 && round <= a.lastRound {
		return &Refusal{
			Effect: Unknown, Code: CodeAlreadyDecided,
			Detail: "round " + r.String() + " has ended, and its result is no longer retained: look it up in the wallet's statement",
		}
	}
	return refuse(CodeUnknownRound, "no open round %s", r)
}
