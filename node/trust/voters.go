package trust

import (
	"context"
	"slices"
	"strings"

	"github.com/edgereel/edgereel/node/trust/keystore"
)

// recordVoters adds the voters that joined under an earlier release, or without an
// invitation, to the trust record. Nodes outside their Raft groups learn of them there.
func (s *Service) recordVoters(ctx context.Context) error {
	missing := s.unrecordedVoters(s.Store.View())
	if len(missing) == 0 || !s.Registry.Leads() {
		return nil
	}
	return s.change(ctx, s.ownEvent("voters recorded", strings.Join(missing, ", ")), func(v *keystore.View, next *keystore.Record) error {
		s.addVoters(v, next)
		return nil
	})
}

func (s *Service) addVoters(v *keystore.View, next *keystore.Record) {
	for _, node := range s.unrecordedVoters(v) {
		next.Voters[node] = true
	}
}

func (s *Service) unrecordedVoters(v *keystore.View) []string {
	return slices.DeleteFunc(s.RaftVoters(), func(node string) bool {
		_, known := v.Votes(node)
		return known
	})
}

// ownEvent returns the event for a change that this node makes of its own accord.
func (s *Service) ownEvent(action, about string) keystore.Event {
	return keystore.Event{By: "node " + s.Store.Config().Node, Action: action, About: about}
}
