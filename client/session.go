package client

import (
	"context"
	"errors"
	"fmt"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// Session is a player's sitting at one game: it counts the steps, goes on with
// a round left open, and takes a new seed when the node asks for it. It belongs
// to the goroutine of its Player.
type Session struct {
	player     *Player
	game       string
	clientSeed string
	state      *edgereelv1.Session
	// pending is the step whose outcome is unknown, nil when there is none.
	pending *edgereelv1.PlayRequest
	// unsure is set once an attempt at the pending step was left unknown.
	unsure bool
	// expired is set from the refusal of a step until a new session is open.
	expired bool
}

// Bet is what a player decides about one step. Mode and StakeMinor are for the
// first step of a round, Action and Choice for what the game offers then.
type Bet struct {
	Mode           string
	StakeMinor     int64
	Action, Choice uint32
}

// Sit continues the player's open session of a game, or opens one. Each session it
// opens has the client seed with fresh random digits behind it, where both fit into
// 64 bytes: a seed that is known ahead would let the house choose its own for it.
func (p *Player) Sit(ctx context.Context, game, clientSeed string) (*Session, error) {
	s := &Session{player: p, game: game, clientSeed: clientSeed}
	if err := s.sit(ctx); err != nil {
		return nil, err
	}
	return s, nil
}

// sit looks for an open session before it opens one. It therefore also finds
// the session of an opening whose answer was lost.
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
		closed := err == nil && s.state.GetClosed() // by another client, before the answer came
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
	s.player.inRound = state.GetOpenRound() != nil
}

// A client seed has at most maxClientSeed bytes; freshBytes of a random key stand
// behind what the player gave.
const (
	maxClientSeed = 64
	freshBytes    = 16
)

// open takes the seed that was committed for the session; one that is not yet known
// to the cluster is drawn by it.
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

// refuse closes a session with another seed than the one shown: who sits down again would
// be given it.
func (s *Session) refuse(ctx context.Context, session string, broken *Error) error {
	if _, err := s.player.CloseSession(ctx, session); err != nil {
		broken.Effect, broken.Err = Unknown, errors.Join(broken.Err, err)
		return broken
	}
	broken.Hint = "Nothing was played, and the session is closed; report the node."
	return broken
}

// ID names the session.
func (s *Session) ID() string { return s.state.GetSession() }

// OpenRound is the round that waits for its next step, nil when there is none.
func (s *Session) OpenRound() *edgereelv1.Round { return s.state.GetOpenRound() }

// Pending tells whether the last step is undecided: Settle asks for it.
func (s *Session) Pending() bool { return s.pending != nil }

// Play makes the next step. When the session takes no more, because its seed is due
// for rotation or another client has closed it, a new round is opened in a new session; a
// step of a round that ended there is refused. After an error with the effect unknown
// nothing else can be played: Settle asks for the outcome with the same key.
func (s *Session) Play(ctx context.Context, bet Bet) (*edgereelv1.PlayResponse, error) {
	if s.pending != nil {
		return nil, &Error{
			Effect: NotApplied, Code: CodeStepPending, Hint: "Call Settle first.",
			Err: fmt.Errorf("step %d has no outcome yet", s.pending.GetStep()),
		}
	}
	if s.OpenRound() != nil && bet.StakeMinor != 0 {
		if err := s.refuseStake(ctx); err != nil {
			return nil, err
		}
	}
	for first := true; ; first = false {
		if s.expired {
			if err := s.rotate(ctx); err != nil {
				return nil, err
			}
		}
		further := s.OpenRound() != nil
		s.pending = s.request(bet)
		played, err := s.Settle(ctx)
		if !first || further || !ended(err) {
			return played, err
		}
	}
}

// refuseStake keeps a stake back while the round is still open. If a copy of it were lost, it
// would stay unknown: the session cannot be closed for it.
func (s *Session) refuseStake(ctx context.Context) error {
	found, err := s.player.GetWallet(ctx, false)
	if err != nil {
		return err
	}
	for _, open := range found.GetWallet().GetSessions() {
		if round := open.GetOpenRound(); open.GetSession() == s.ID() && round != nil && !round.GetFrozen() {
			return &Error{
				Effect: NotApplied, Code: codeBadStake, Hint: "Finish the open round first.",
				Err: errors.New("a further step of a round takes no stake"),
			}
		}
	}
	return nil
}

// ended says whether a step was refused because its session takes no more: its seed is
// due for rotation, or another client of the player has closed it, perhaps long ago.
func ended(err error) bool {
	code := CodeOf(err)
	return EffectOf(err) == NotApplied && (code == codeSessionExpired || code == codeUnknownSession || code == codeUnknownStep)
}

func (s *Session) request(bet Bet) *edgereelv1.PlayRequest {
	return &edgereelv1.PlayRequest{
		Wallet: s.player.wallet, Session: s.state.GetSession(), Step: s.state.GetNextStep(),
		Mode: bet.Mode, StakeMinor: bet.StakeMinor, Action: bet.Action, Choice: bet.Choice,
	}
}

// Settle sends the undecided step again, unchanged. Without one it fails.
func (s *Session) Settle(ctx context.Context) (*edgereelv1.PlayResponse, error) {
	if s.pending == nil {
		return nil, &Error{Effect: NotApplied, Code: "nothing_pending", Err: errors.New("no step waits for its outcome")}
	}
	if s.unsure {
		ctx = AfterUnknown(ctx)
	}
	played, err := s.player.play(ctx, s.pending, true)
	var failed *Error
	if errors.As(err, &failed) && failed.refused {
		played, err = s.forestall(ctx, failed)
	}
	if err != nil {
		if ended(err) {
			// A session closes only after its round.
			s.expired, s.state.OpenRound, s.player.inRound = true, nil, false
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

// forestall settles a step that was refused while its first copy may still be on its
// way, too poor for it now or the game switched off: a closed session refuses that copy
// as well, and answers a step it has decided.
func (s *Session) forestall(ctx context.Context, refused *Error) (*edgereelv1.PlayResponse, error) {
	final := *refused
	final.Effect, final.refused = NotApplied, false
	if s.pending.GetStakeMinor() == 0 && (refused.Code == codeActionNotAllowed || refused.Code == codeUnknownMode) {
		// What a round offers at a step never changes, and no round opens without a stake.
		final.Hint = api.CodeFor(refused.Code, edgereelv1.Effect_EFFECT_NOT_APPLIED).Hint
		return nil, &final
	}
	err := s.end(ctx)
	if err != nil && CodeOf(err) != codeRoundOpen { // the step itself may have opened it
		return nil, refused
	}
	s.expired = err == nil
	played, err := s.player.play(AfterUnknown(ctx), s.pending, true)
	if s.expired && EffectOf(err) == NotApplied {
		final.Hint = "Nothing was changed, and the session was closed for it; play on when the reason is gone."
		return nil, &final
	}
	return played, err
}

// after moves the session's state on as the node's has moved.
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
		}
		s.state.OpenRound = round
		s.state.Rounds++
	}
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

// end sees to it that the session takes no more steps.
func (s *Session) end(ctx context.Context) error {
	_, err := s.player.CloseSession(ctx, s.ID())
	if code := CodeOf(err); code == codeAlreadyDecided || EffectOf(err) == NotApplied && api.Final(code) {
		return nil // it ended before
	}
	return err
}

// Close ends the session and reveals its seed. A round must not be open.
func (s *Session) Close(ctx context.Context) (*edgereelv1.CloseSessionResponse, error) {
	return s.player.CloseSession(ctx, s.ID())
}
