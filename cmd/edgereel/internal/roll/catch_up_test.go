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
