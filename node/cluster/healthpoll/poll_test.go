package healthpoll

import (
	"testing"

	"github.com/edgereel/edgereel/node/shards/health"
)

func TestDueIndex_OthersStandInOnlyForANewVoter(t *testing.T) {
	at := func(index uint64) peer {
		return peer{known: true, report: report{Replicas: map[uint32]health.Replica{1: {DueIndex: index}}}}
	}
	p := &poll{peers: map[string]peer{"eu": at(7), "us": at(9), "silent": {}}}
	for leader, want := range map[string]uint64{"eu": 7, "new": 9, "silent": 0} {
		if got, known := p.dueIndex(1, leader); got != want || known != (want > 0) {
			t.Errorf("with the leader %s, got %d and %t, want %d", leader, got, known, want)
		}
	}
	if _, known := p.dueIndex(2, "new"); known {
		t.Error("a position is known that nobody has reported")
	}
}
