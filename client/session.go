package client

import (
	"context"
	"errors"
	"fmt"

	"google.golang.org/protobuf/proto"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// Session manages a player's play of one game. It numbers the steps, resumes an open
// round, and rotates the seed when the node requires it. It is not safe for concurrent use.
type Session struct {
	player     *Player
	game       string
	clientSeed string
	state      *edgereelv1.Session
	// pending is the step whose outcome is unknown, nil when there is none.
	pending *edgereelv1.PlayRequest
	// unsure is set once an attempt of the pending step has ended with the effect
	// unknown.
	unsure bool
	// expired is set when the session accepts no more steps, until a new session is
	// open.
	expired bool
}

// Bet holds the player's input for one step. Mode and StakeMinor apply to the first
// step of a round. Action and Choice select among the options that the game offers.
type Bet struct {
	Mode           string
	StakeMinor     int64
	Action, Choice uint32
	// GrantID asks for a free round of that grant. StakeMinor must be the grant's stake.
	GrantID string
}

// Sit resumes the player's open session of a game, or opens one. For each new session
// it appends random digits to clientSeed if the result fits in 64 bytes. A predictable
// client seed would let the house choose a favorable server seed.
func (p *Player) Sit(ctx context.Context, game, clientSeed string) (*Session, error) {
	s := &Session{player: p, game: game, clientSeed: clientSeed}
	if err := s.sit(ctx); err != nil {
		return nil, err
	}
	return s, nil
}

// sit looks for an open session before it opens one, so it also recovers from a lost
// OpenSession response.
func (s *Session) sit(ctx context.Context) error {
	for range 2 {
		found, err := s.player.CommitNext(ctx)
		if err != nil {
			return err
		}
		for _, open := range found.GetWallet().GetSessions() {
			if open.GetGame() == s.game {
				s.take(open)
				return nil
			}
		}
		err = s.open(ctx, found.GetWallet().GetNextCommitment())
		closed := err == nil && s.state.GetClosed() // another client closed it before the response arrived
		if code := CodeOf(err); !closed && code != codeSessionExists && code != codeNewCommitment {
			return err
		}
	}
	return &Error{
		Effect: NotAppliedRetryable, Code: codeSessionExists,
		Err:  fmt.Errorf("another client keeps opening and closing sessions of %q", s.game),
		Hint: "Let only one client at a time play a game with a wallet.",
	}
}

func (s *Session) take(state *edgereelv1.Session) {
	s.state, s.expired = state, false
	s.player.inRound.Store(state.GetOpenRound() != nil)
}

// maxClientSeed is the maximum length of a client seed. freshBytes is the length of
// the random suffix appended to the player's seed.
const (
	maxClientSeed = 64
	freshBytes    = 16
)

// open opens a session with the committed server seed. If there is no commitment, the
// cluster generates a seed.
func (s *Session) open(ctx context.Context, commitment string) error {
	key, err := s.player.c.NewKey()
	var fresh string
	if err == nil {
		fresh, err = s.player.c.NewKey()
	}
	if err != nil {
		return &Error{Effect: NotApplied, Code: "no_key", Err: err}
	}
	seed := s.clientSeed
	switch {
	case seed == "":
		seed = fresh[:freshBytes]
	case len(seed)+1+freshBytes <= maxClientSeed:
		seed += "." + fresh[:freshBytes]
	}
	opened, err := s.player.OpenCommitted(ctx, s.game, key, seed, commitment)
	var broken *Error
	if errors.As(err, &broken) && broken.Code == CodeCommitmentBroken {
		return s.refuse(ctx, opened.GetSession().GetSession(), broken)
	}
	if err != nil {
		return err
	}
	s.take(opened.GetSession())
	return nil
}

// refuse closes a session whose seed does not match the commitment. Otherwise the next
// Sit would resume it.
func (s *Session) refuse(ctx context.Context, session string, broken *Error) error {
	if _, err := s.player.CloseSession(ctx, session); err != nil {
		broken.Effect, broken.Err = Unknown, errors.Join(broken.Err, err)
		return broken
	}
	broken.Hint = "Nothing was played, and the session is closed; report the node."
	return broken
}

// ID returns the session ID.
func (s *Session) ID() string { return s.state.GetSession() }

// OpenRound returns the round that is waiting for its next step, or nil.
func (s *Session) OpenRound() *edgereelv1.Round { return s.state.GetOpenRound() }

// Pending reports whether the outcome of the last step is unknown. If so, call Settle.
func (s *Session) Pending() bool { return s.pending != nil }

// Play plays the next step. If the session accepts no more steps, because its seed is
// due for rotation or another client closed it, Play starts a new round in a new
// session. A step that continues a round of the old session is rejected.
//
// If another device has played in the session, Play catches up and starts a new round. If
// the bet continues a round, or that device has left one open, Play fails with key_reused,
// and OpenRound shows the current state.
//
// After an error with the effect unknown, Play fails until Settle has determined the
// outcome.
func (s *Session) Play(ctx context.Context, bet Bet) (*edgereelv1.PlayResponse, error) {
	if s.pending != nil {
		return nil, &Error{
			Effect: NotApplied, Code: CodeStepPending, Hint: "Call Settle first.",
			Err: fmt.Errorf("step %d has no outcome yet", s.pending.GetStep()),
		}
	}
	if err := s.awaitJackpot(ctx); err != nil {
		return nil, err
	}
	if s.OpenRound() != nil && bet.StakeMinor != 0 {
		if err := s.refuseStake(ctx); err != nil {
			return nil, err
		}
	}
	requestID, err := s.player.c.NewKey()
	if err != nil {
		return nil, &Error{Effect: NotApplied, Code: "no_key", Err: err}
	}
	for rotated, caughtUp := false, false; ; {
		if s.expired {
			if err := s.rotate(ctx); err != nil {
				return nil, err
			}
		}
		opens := s.OpenRound() == nil || bet.StakeMinor != 0
		s.pending = s.request(bet)
		s.pending.RequestId = requestID[:freshBytes]
		played, err := s.Settle(ctx)
		switch {
		case opens && !rotated && ended(err):
			rotated = true
		case opens && !caughtUp && taken(err) && s.OpenRound() == nil:
			caughtUp = true
		default:
			return played, err
		}
	}
}

// awaitJackpot refreshes a round that was resumed during a jackpot's decision, which may have closed it.
func (s *Session) awaitJackpot(ctx context.Context) error {
	if !s.OpenRound().GetJackpotPending() {
		return nil
	}
	if s.catchUp(ctx); !s.OpenRound().GetJackpotPending() {
		return nil
	}
	return &Error{Effect: NotAppliedRetryable, Code: CodeJackpotBusy, Hint: "Try again later.", Err: errors.New("the last round is waiting for a jackpot's decision")}
}

// taken reports whether another request has used a step's number, which proves that no
// attempt of this step was or will be applied.
func taken(err error) bool { return EffectOf(err) == NotApplied && CodeOf(err) == codeKeyReused }

// catchUp reads the session's current state. If the read fails, the next step is rejected
// like the last one, which leads here again.
func (s *Session) catchUp(ctx context.Context) {
	found, err := s.player.GetWallet(ctx, false)
	if err != nil {
		return
	}
	for _, open := range found.GetWallet().GetSessions() {
		if open.GetGame() == s.game {
			s.take(proto.CloneOf(open))
			return
		}
	}
	s.expired, s.state.OpenRound = true, nil
	s.player.inRound.Store(false)
}

// refuseStake is called if a bet has a stake although a round is open. It confirms
// that the round is still open and then rejects the bet without sending it.
//
// The node would reject the bet too. But if the request were lost, its outcome would
// stay unknown: the client rules out a lost request by closing the session, which is
// impossible while a round is open.
func (s *Session) refuseStake(ctx context.Context) error {
	found, err := s.player.GetWallet(ctx, false)
	if err != nil {
		return err
	}
	for _, open := range found.GetWallet().GetSessions() {
		if round := open.GetOpenRound(); open.GetSession() == s.ID() && round != nil && !round.GetFrozen() {
			return &Error{
				Effect: NotApplied, Code: codeBadStake, Hint: "Finish the open round first.",
				Err: errors.New("only the first step of a round can have a stake"),
			}
		}
	}
	return nil
}

// ended reports whether a step was rejected because its session accepts no more steps.
// Either the seed is due for rotation, or another client closed the session, possibly
// long ago.
func ended(err error) bool {
	code := CodeOf(err)
	return EffectOf(err) == NotApplied && (code == codeSessionExpired || code == codeUnknownSession || code == codeUnknownStep)
}

func (s *Session) request(bet Bet) *edgereelv1.PlayRequest {
	return &edgereelv1.PlayRequest{
		Wallet: s.player.wallet, Session: s.state.GetSession(), Step: s.state.GetNextStep(),
		Mode: bet.Mode, StakeMinor: bet.StakeMinor, Action: bet.Action, Choice: bet.Choice, GrantId: bet.GrantID,
	}
}

// Settle retries the pending step unchanged. It fails if no step is pending.
func (s *Session) Settle(ctx context.Context) (*edgereelv1.PlayResponse, error) {
	if s.pending == nil {
		return nil, &Error{Effect: NotApplied, Code: "nothing_pending", Err: errors.New("no step is pending")}
	}
	if s.unsure {
		ctx = AfterUnknown(ctx)
	}
	played, err := s.player.play(ctx, s.pending, true)
	var failed *Error
	if errors.As(err, &failed) && failed.refused {
		played, err = s.fence(ctx, failed)
	}
	if err != nil {
		if taken(err) {
			s.catchUp(ctx)
		}
		if ended(err) {
			// A session cannot close while a round is open, so the round is over too.
			s.expired, s.state.OpenRound = true, nil
			s.player.inRound.Store(false)
		}
		if s.unsure = EffectOf(err) == Unknown; !s.unsure {
			s.pending = nil
		}
		return nil, err
	}
	s.after(s.pending, played)
	s.pending, s.unsure = nil, false
	return played, nil
}

// fence determines the outcome of a step whose latest attempt was rejected while an
// earlier attempt may still be in flight. The earlier attempt could still succeed, for
// example if the rejection was for insufficient funds and a deposit arrives.
//
// fence therefore closes the session and sends the step again. A closed session
// returns the step's result if it was committed, and otherwise rejects every attempt.
func (s *Session) fence(ctx context.Context, refused *Error) (*edgereelv1.PlayResponse, error) {
	if refused.Code == "token_revoked" {
		return nil, refused // the token cannot close the session either
	}
	final := *refused
	final.Effect, final.refused = NotApplied, false
	if s.pending.GetStakeMinor() == 0 && (refused.Code == codeActionNotAllowed || refused.Code == codeUnknownMode) {
		// The earlier attempt must fail too: the actions allowed at a step never
		// change, and a round cannot open without a stake.
		final.Hint = api.CodeFor(refused.Code, edgereelv1.Effect_EFFECT_NOT_APPLIED).Hint
		return nil, &final
	}
	err := s.end(ctx)
	if err != nil && CodeOf(err) != codeRoundOpen { // the pending step may have opened the round
		return nil, refused
	}
	s.expired = err == nil
	played, err := s.player.play(AfterUnknown(ctx), s.pending, true)
	if s.expired && EffectOf(err) == NotApplied {
		final.Hint = "The step was not played, and the session was closed to make sure of that. Fix the cause and play again."
		return nil, &final
	}
	return played, err
}

// after updates the local session state from the result of a step.
func (s *Session) after(request *edgereelv1.PlayRequest, played *edgereelv1.PlayResponse) {
	s.state.NextStep = played.GetStep() + 1
	if !played.GetRoundOpen() {
		s.state.OpenRound = nil
		return
	}
	round := s.state.GetOpenRound()
	if round == nil {
		round = &edgereelv1.Round{
			Round: played.GetRound(), ModuleDigest: played.GetModuleDigest(), Mode: request.GetMode(), StakeMinor: request.GetStakeMinor(),
			GrantId: request.GetGrantId(),
		}
		s.state.OpenRound = round
		s.state.Rounds++
	}
	round.WinSoFarFraction, round.Jackpot = played.GetRoundWinFraction(), played.GetJackpot()
	round.WinSoFarMinor, round.NextActions = played.GetRoundWinMinor(), played.GetNextActions()
	round.Frozen = played.GetIncident() != ""
}

// rotate closes the session, which reveals its seed, and opens the next one.
func (s *Session) rotate(ctx context.Context) error {
	if err := s.end(ctx); err != nil {
		return err
	}
	return s.sit(ctx)
}

// end closes the session if it is not closed already.
func (s *Session) end(ctx context.Context) error {
	_, err := s.player.CloseSession(ctx, s.ID())
	if code := CodeOf(err); code == codeAlreadyDecided || EffectOf(err) == NotApplied && api.Final(code) {
		return nil // already closed
	}
	return err
}

// Close closes the session and reveals its seed. It fails if a round is open.
func (s *Session) Close(ctx context.Context) (*edgereelv1.CloseSessionResponse, error) {
	return s.player.CloseSession(ctx, s.ID())
}
