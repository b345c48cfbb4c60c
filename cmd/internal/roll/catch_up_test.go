package roll

import (
	"testing"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

func TestRun_WaitsWhileAVoterGains(t *testing.T) {
	for _, w := range []struct {
		name           string
		waits          bool
		lastSeq        uint64
		restarts, says string
	}{
		{"it catches up in nine minutes", true, 9, "edge b c a", ""},
		{"it stalls", true, 5, "edge b", "b is catching up"},
		{"the timeout is fixed", false, 9, "edge b", "b is catching up"},
	} {
		bubble(t, w.name, func(t *testing.T) {
			c := newFake(later)
			c.WaitWhileGaining = w.waits
			c.onRestart = func(n *fakeNode) {
				if began := time.Now(); n.name == "b" {
					n.change = func(s *edgereelv1.StatusResponse) {
						s.Shards[0].ShardSeq = min(uint64(time.Since(began)/time.Minute), w.lastSeq)
					}
				}
			}
			c.runs(t, w.restarts, w.says)
		})
	}
}

func TestRun_WaitsWhileASnapshotAdvances(t *testing.T) {
	for _, w := range []struct {
		name           string
		lastByte       uint64
		restarts, says string
	}{
		{"it takes five minutes", 5, "edge b c a", ""},
		{"it stalls", 3, "edge b", "it lags"},
	} {
		bubble(t, w.name, func(t *testing.T) {
			c := newFake(later)
			c.WaitWhileGaining = true
			c.onRestart = func(n *fakeNode) {
				if began := time.Now(); n.name == "b" {
					c.nodes["a"].change = func(s *edgereelv1.StatusResponse) {
						if left := 5 - min(uint64(time.Since(began)/time.Minute), w.lastByte); left > 0 {
							s.Shards[0].Health = &edgereelv1.GroupHealth{Voters: []*edgereelv1.VoterHealth{
								{Node: "b", Problem: "it lags", CatchUp: &edgereelv1.CatchUp{SnapshotBytes: 5, SnapshotRemainingBytes: left}},
							}}
						}
					}
				}
			}
			c.runs(t, w.restarts, w.says)
		})
	}
}
