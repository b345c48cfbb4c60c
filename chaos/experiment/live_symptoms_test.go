package experiment

import (
	"testing"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

func TestStatuses_Restarted(t *testing.T) {
	at := func(occasion string, ms int64) statuses {
		return statuses{"a": {Digests: &edgereelv1.NodeDigests{Occasion: occasion, MeasuredAtMs: ms}}}
	}
	before := at("start", 1)
	if !at("start", 2).restarted("a", before) {
		t.Error("a restart is missed")
	}
	if before.restarted("a", before) || at("reload", 2).restarted("a", before) || before.restarted("a", statuses{}) || (statuses{}).restarted("a", before) {
		t.Error("a restart is invented")
	}
}

func TestStatuses_LossierWhileOldTrafficExpires(t *testing.T) {
	at := func(sent, lost uint64) statuses {
		return statuses{"b": {Links: []*edgereelv1.MeshLink{{Peer: "a", SentPackets: sent, LostPackets: lost}}}}
	}
	for more, want := range map[uint64]bool{3: false, 30: true} {
		recent := []statuses{at(12000, 72), at(12500, 72+more), at(11500, 66+more), at(12000, 66+2*more)}
		if got := recent[3].lossier("a", []string{"b"}, recent[0], recent, 10); got != want {
			t.Errorf("%d losses in 500 packets: %t", more, got)
		}
	}
}

func TestStatuses_LostNeedsMostWitnesses(t *testing.T) {
	sees := func(state string) *edgereelv1.StatusResponse {
		return &edgereelv1.StatusResponse{Members: []*edgereelv1.Member{{Node: "a", State: state}}}
	}
	for _, tc := range []struct {
		all  statuses
		lost bool
	}{
		{statuses{"b": sees("dead"), "c": sees("suspect")}, true},
		{statuses{"b": sees("dead"), "c": sees(memberAlive)}, false},
		{statuses{"b": sees(memberAlive), "c": sees(memberAlive)}, false},
		{statuses{"a": sees(memberAlive)}, false},
		{statuses{}, true},
	} {
		if got := tc.all.lost("a", []string{"a", "b", "c"}); got != tc.lost {
			t.Errorf("%v: %t", tc.all, got)
		}
	}
}
