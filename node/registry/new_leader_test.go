package registry_test

import (
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edgereel/edgereel/testkit/poll"
)

var closely = poll.Schedule{Limit: time.Minute, Interval: time.Millisecond}

// elected returns the first node that wins an election, whether or not it is ready.
func (s *sim) elected() (found string) {
	s.t.Helper()
	closely.Until(s.t, "an election", func() bool {
		for name, n := range s.nodes {
			if found = name; n.group != nil && n.group.Leader() == name {
				return true
			}
		}
		return false
	})
	return found
}

func TestService_CatchUpJustAfterAnElection(t *testing.T) {
	for name, fail := range map[string]func(s *sim, leader string){
		"the leader stops": (*sim).close,
		"all voters restart": func(s *sim, _ string) {
			for _, step := range []func(string){s.close, s.open} {
				for _, name := range []string{"a", "b", "c"} {
					step(name)
				}
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := newSim(t)
				old, acknowledged := s.leader(), uint64(0)
				for i := range byte(10) {
					op := addKey("acme", i+1)
					op.Person = "root"
					res, err := s.nodes[old].service.Submit(t.Context(), op)
					check(t, err)
					acknowledged = res.Seq
				}
				fail(s, old)
				next := s.elected()
				if service := s.nodes[next].service; service.Leads() || service.State().Seq() >= acknowledged {
					t.Errorf("just after its election, %s stands at %d and leads: %t", next, service.State().Seq(), service.Leads())
				}
				var calls sync.WaitGroup
				for name, n := range s.nodes {
					if n.group == nil {
						continue
					}
					calls.Go(func() {
						closely.Until(t, "news of the election", func() bool { return n.service.Leader() == next })
						if n.service.CatchUp(t.Context()); n.service.State().Seq() < acknowledged {
							t.Errorf("%s stands at %d under the leader %s, but %d was acknowledged", name, n.service.State().Seq(), next, acknowledged)
						}
					})
				}
				calls.Wait()
			})
		})
	}
}
