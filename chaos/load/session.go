package load

import (
	"context"
	"fmt"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// sessionRounds is how many rounds the ledger allows a session. No answer of a node names it,
// so a test ties it to the ledger's own.
const sessionRounds = 10_000

// sessionUse counts the rounds of the session that was played last.
type sessionUse struct {
	session string
	rounds  uint64
}

// add takes an acknowledged step. In a session that an earlier load began, each step of
// that load counts as a round: the count may be too high, and is never too low.
func (u *sessionUse) add(session string, played *edgereelv1.PlayResponse) {
	if session != u.session {
		*u = sessionUse{session, played.GetStep() - 1}
	}
	if !played.GetRoundOpen() {
		u.rounds++
	}
}

// sit goes on with the player's open session, or opens one.
func (p *player) sit(ctx context.Context) error {
	session, err := p.handle.Sit(ctx, p.cfg.Game, fmt.Sprintf("load-%d-%d", p.cfg.Seed, p.number))
	if err == nil {
		p.session, p.used = session, sessionUse{}
	}
	return err
}

// leaveFullSession takes a new session where the next round would be refused.
func (p *player) leaveFullSession(ctx context.Context) error {
	if p.used.rounds < sessionRounds {
		return nil
	}
	// A failure is in the history. If the session stays open, sit finds it again, and
	// the client closes it after the refusal.
	_, _ = p.session.Close(ctx)
	return p.sit(ctx)
}
