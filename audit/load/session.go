package load

import (
	"context"
	"fmt"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// sessionRounds is the ledger's limit on rounds per session. It is duplicated here
// because the API does not report it. A test checks that it matches the ledger's
// value.
const sessionRounds = 10_000

// sessionUse counts the rounds of the session that was played last.
type sessionUse struct {
	session string
	rounds  uint64
}

// add updates the round count after an acknowledged step. If the session was resumed
// from an earlier run, the number of its earlier rounds is unknown, so each earlier
// step counts as a round. The count may therefore be too high but is never too low.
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
	// The error can be ignored, because the history records it and the player recovers
	// from it. If Close fails, p.sit resumes the full session. The cluster rejects the
	// next round in that session, and the client library then closes it.
	_, _ = p.session.Close(ctx)
	return p.sit(ctx)
}
