package load

import (
	"context"
	"fmt"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// sessionRounds is the ledger's limit on rounds per session. The API does not report
// the limit, so a test checks that the two values agree.
const sessionRounds = 10_000

// sessionUse counts the rounds of the session that was played last.
type sessionUse struct {
	session string
	rounds  uint64
}

// add counts an acknowledged step. If an earlier load opened the session, each of its
// steps counts as a round, so the count may be too high but is never too low.
func (u *sessionUse) add(session string, played *edgereelv1.PlayResponse) {
	if session != u.session {
		*u = sessionUse{session, played.GetStep() - 1}
	}
	if !played.GetRoundOpen() {
		u.rounds++
	}
}

// sit resumes the player's open session or opens a new one.
func (p *player) sit(ctx context.Context) error {
	session, err := p.handle.Sit(ctx, p.cfg.Game, fmt.Sprintf("load-%d-%d", p.cfg.Seed, p.number))
	if err == nil {
		p.session, p.used = session, sessionUse{}
	}
	return err
}

// leaveFullSession switches to a new session if the current one has reached its round
// limit.
func (p *player) leaveFullSession(ctx context.Context) error {
	if p.used.rounds < sessionRounds {
		return nil
	}
	// The history records any failure. If the session stays open, sit resumes it, and
	// the client closes it when the next round is rejected.
	_, _ = p.session.Close(ctx)
	return p.sit(ctx)
}
