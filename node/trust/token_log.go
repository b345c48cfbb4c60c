package trust

import (
	"context"
	"iter"

	"github.com/edgereel/edgereel/node/trust/keystore"
)

// issued returns the tokens that the cluster has a record of, oldest first.
func (s *Service) issued(v *keystore.View) iter.Seq[keystore.Issued] {
	return v.Issued(s.Store.Config().Operators, s.tokens())
}

// tokens reads the events that the audit log has gained since the last call.
func (s *Service) tokens() keystore.TokenLog {
	s.reading.Lock()
	defer s.reading.Unlock()
	state, log := s.Registry.State(), s.Store.Tokens()
	switch {
	case state.EventCount() == s.eventsRead:
		return log
	case state.EventCount() < s.eventsRead: // the node has given up its replica
		log, s.eventsRead = keystore.TokenLog{}, 0
	}
	log = log.With(func(yield func(keystore.Event) bool) {
		for e := range state.Events(s.eventsRead) {
			if e.TrustSeq != 0 && !yield(keystore.Event{Seq: e.TrustSeq, AtMS: e.AtMS, By: e.Actor, Action: e.Action, About: e.About, Operator: e.Operator}) {
				return
			}
		}
	})
	s.eventsRead = state.EventCount()
	s.Store.SetTokens(log)
	return log
}

// readTokens keeps the expiry metrics current, and spares the first call after a start a long log.
func (s *Service) readTokens(context.Context) error {
	s.tokens()
	return nil
}
