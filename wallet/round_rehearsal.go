package wallet

import (
	"cmp"
	"math/bits"
	"slices"
)

// An Attempt is a step that a player could request, and the ledger's response to it.
type Attempt struct {
	// Request has no stake if it continues a round, or if the game cannot be opened.
	Request PlayRequest
	// Continues is true if the step belongs to an open round.
	Continues bool
	// PriceMinor is the cost of a paid round, rounded up.
	PriceMinor int64
	// Evaluation is valid if Err is nil. A new round's has no seed.
	Evaluation Evaluation
	Err        error
}

// Rehearse runs the checks that a player meets between launching a game and its first step, on a
// copy of the wallet. It tries the game's open round if there is one. Otherwise it tries each
// offered mode at its lowest stake, cheapest first, and then each grant. It returns at least one
// attempt. stakeMultiple returns the positive amount that must divide the stakes of a module's mode.
func (s *Shard) Rehearse(id ID, game string, stakeMultiple func(module Hash, mode string) int64) []Attempt {
	if _, err := s.LaunchModule(id, game); err != nil {
		return []Attempt{{Err: err}}
	}
	a := *s.account(id)
	a.sessions = slices.Clone(a.sessions)
	a.lastRoundMS = 0 // clients wait for the end of the game cycle
	for _, ses := range a.sessions {
		if r := ses.round; ses.game == game && !ses.dead && r != nil {
			next := Attempt{Continues: true, Request: PlayRequest{Action: uint32(bits.TrailingZeros32(r.nextActions))}}
			s.rehearseStep(&a, ses, &next)
			return []Attempt{next}
		}
	}
	ses, err := s.rehearseSession(&a, game)
	if err != nil {
		return []Attempt{{Err: err}}
	}
	attempts := s.cheapestRounds(&a, game, stakeMultiple)
	for i := range attempts {
		s.rehearseStep(&a, ses, &attempts[i])
	}
	return attempts
}

// rehearseSession gives a copy of a wallet a new session. Clients replace a session that has
// expired, and the leader closes an idle one to make room, so neither is an obstacle.
func (s *Shard) rehearseSession(a *account, game string) (*session, error) {
	idlest := s.IdlestSession(a.id)
	a.sessions = slices.DeleteFunc(a.sessions, func(ses *session) bool {
		return ses.round == nil && (ses.game == game || ses.number == idlest)
	})
	if err := s.checkNewSession(a, game); err != nil {
		return nil, err
	}
	a.lastSession++
	ses := &session{number: a.lastSession, game: game, openedMS: s.nowMS}
	a.sessions = append(a.sessions, ses)
	s.startSitting(a)
	return ses, nil
}

func (s *Shard) rehearseStep(a *account, ses *session, try *Attempt) {
	try.Request.Wallet, try.Request.Session, try.Request.Step = a.id, ses.number, ses.decided+1
	if try.Evaluation, _, try.Err = s.preparePlay(a, try.Request); try.Evaluation.NeedsBet {
		box := outboxOf(a)
		try.Err = box.checkRoom()
	}
}

// cheapestRounds only chooses what to try. If no mode or stake fits, it returns one that does
// not, so that the real checks give the reason.
func (s *Shard) cheapestRounds(a *account, game string, stakeMultiple func(Hash, string) int64) (attempts []Attempt) {
	g := s.games[game]
	offer, _ := s.offerTo(a, game)
	build := s.buildFor(a, g)
	modes := slices.DeleteFunc(slices.Clone(build.Modes), func(m Mode) bool { return !offer.AllowsMode(m.Name, m.CostX100) })
	if len(modes) == 0 {
		modes = build.Modes[:1]
	}
	least, _ := s.stakes(&g.release, a)
	for _, mode := range modes {
		stakes, multiple := offer.Bets.LevelsMinor, stakeMultiple(build.Digest, mode.Name)
		if len(stakes) == 0 {
			// Every mode has a whole cost at one of any hundred consecutive multiples.
			stakes = make([]int64, plainCostX100)
			for n := range stakes {
				stakes[n] = ((least-1)/multiple + 1 + int64(n)) * multiple
			}
		}
		stake := stakes[max(0, slices.IndexFunc(stakes, func(stake int64) bool {
			_, err := s.roundCost(stake, mode)
			return err == nil && stake >= least && stake%multiple == 0
		}))]
		price, _ := s.roundCost(stake, mode)
		attempts = append(attempts, Attempt{Request: PlayRequest{Mode: mode.Name, StakeMinor: stake}, PriceMinor: price.roundedUp()})
	}
	slices.SortStableFunc(attempts, func(x, y Attempt) int { return cmp.Compare(ceiling(x.PriceMinor), ceiling(y.PriceMinor)) })
	for _, grant := range s.grantViews(a) {
		for _, mode := range modes {
			if grant.State == GrantActive && slices.Contains(grant.Games, game) && mode.CostX100 == plainCostX100 {
				attempts = append(attempts, Attempt{Request: PlayRequest{Mode: mode.Name, StakeMinor: grant.StakeMinor, GrantID: grant.GrantID}})
			}
		}
	}
	return attempts
}
