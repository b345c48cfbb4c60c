package healthpoll

import (
	"testing"
	"time"

	"github.com/edgereel/edgereel/node/shards/health"
)

// The leader commits 10 entries a second throughout, and every seventh poll is lost.
func TestTrackLags(t *testing.T) {
	var snapshotBytes, sentBytes, applied uint64
	s := &Service{Snapshot: func(uint32, string) (uint64, uint64) { return snapshotBytes, snapshotBytes - sentBytes }}
	last, committed := &poll{}, uint64(1000)
	run := func(seconds int, step func(), wantTrend health.Trend, want time.Duration) {
		t.Helper()
		for i := range seconds {
			step()
			committed += 10
			heard := peer{responded: (seconds-i)%7 != 0, report: report{Replicas: map[uint32]health.Replica{1: {AppliedIndex: applied}}}}
			p := &poll{began: last.began.Add(time.Second), own: []sample{{1: {commitIndex: committed}}}, peers: map[string]peer{"ap": heard}}
			p.lags = s.trackLags(last, p)
			last = p
		}
		if trend, remaining := health.Estimate(last.lags[replicaID{1, "ap"}].catchUp()); trend != wantTrend || remaining != want {
			t.Errorf("got trend %d and %s, want %d and %s", trend, remaining, wantTrend, want)
		}
	}
	run(5, func() {}, health.Unknown, 0)
	run(15, func() { applied += 8 }, health.NotGaining, 0)
	snapshotBytes = 1000
	run(10, func() { sentBytes += 10 }, health.Gaining, 90*time.Second)
	run(40, func() {}, health.NotGaining, 0)
	snapshotBytes, sentBytes, applied = 0, 0, committed-600
	run(10, func() { applied += 30 }, health.Gaining, 20*time.Second)
	run(20, func() { applied += 30 }, health.Unknown, 0)
	if len(last.lags) != 0 {
		t.Errorf("a voter that has caught up is still tracked: %v", last.lags)
	}
}
