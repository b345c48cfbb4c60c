package registry_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/edgereel/edgereel/node/registry"
)

func TestService_LeadsOnlyAtTheFloor(t *testing.T) {
	newest := registry.SupportedRules()
	for name, test := range map[string]struct {
		// reports is what the voters a, b and c report.
		reports [3]int
		want    uint32
	}{
		"all allow the newest rules": {[3]int{int(newest), int(newest), int(newest)}, newest},
		"one holds the upgrade":      {[3]int{int(newest), int(newest), registry.MinRules}, registry.MinRules},
		"one is silent":              {[3]int{int(newest), int(newest), silent}, registry.MinRules},
		"nobody responds":            {[3]int{silent, silent, silent}, 1},
		"one is older":               {[3]int{int(newest), int(newest), registry.MinRules - 1}, 1},
		"one holds an older upgrade": {[3]int{int(newest), int(newest), 0}, 1},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := newSim(t)
				for i, voter := range []string{"a", "b", "c"} {
					s.allowed.Store(voter, test.reports[i])
				}
				if test.reports[2] == silent {
					s.close("c") // or it could lead
				}
				<-time.After(15 * time.Second)
				s.expectRules(test.want)
				if s.allowed.Clear(); s.nodes["c"] == nil {
					s.open("c")
				}
				<-time.After(15 * time.Second)
				s.expectRules(newest)
			})
		})
	}
}

// expectRules also checks that there is a ready leader exactly if the rules reach the floor.
func (s *sim) expectRules(want uint32) {
	s.t.Helper()
	leads := false
	for name, n := range s.nodes {
		if leads = leads || n.service.Leads(); n.service.State().Rules() != want {
			s.t.Errorf("%s has rules %d, want %d", name, n.service.State().Rules(), want)
		}
	}
	if leads != (want >= registry.MinRules) {
		s.t.Errorf("under rules %d, there is a ready leader: %t", want, leads)
	}
}

// A voter of v0.8.0 reports 0 while it holds an upgrade.
func TestService_KeepsItsRulesBesideAHeldVoter(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t)
		s.allowed.Store("c", registry.MinRules)
		leader := s.leader()
		s.allowed.Store("c", 0)
		s.close(leader)
		s.open(leader)
		<-time.After(15 * time.Second)
		op := addKey("acme", 1)
		op.Person = "root"
		_, err := s.nodes["edge"].service.Submit(t.Context(), op)
		check(t, err)
		s.expectRules(registry.MinRules)
	})
}
