package links

import (
	"errors"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edgereel/edgereel/transport"
)

func TestMeter_OnlySustainedLossIsLossy(t *testing.T) {
	for name, c := range map[string]struct {
		sent  uint64
		lost  []int64
		lossy bool
	}{
		"ordinary":     {10_000, []int64{10, 14, 8, 11, 9, 12}, false},
		"one burst":    {10_000, []int64{10, 900, 700, 800, 300, 11, 9, 12}, false},
		"few packets":  {50, []int64{1, 1, 0, 1, 1, 0}, false},
		"late packets": {10_000, []int64{90, -90, 90, -90, 90, -90, 90}, false},
		"sustained":    {10_000, []int64{60, 70, 50, 60, 60}, true},
		"repaired":     {10_000, append([]int64{900, 900, 900, 900, 900}, make([]int64, keptPeriods)...), false},
	} {
		next := transport.PeerTraffic{RTT: time.Millisecond, SentPackets: c.sent}
		m := NewMeter(func() map[string]transport.PeerTraffic { return map[string]transport.PeerTraffic{"ap": next} })
		var lossy bool
		for _, next.LostPackets = range c.lost {
			lossy = m.Links()[0].GetLossy()
			m.beginPeriod()
		}
		if lossy != c.lossy {
			t.Errorf("%s: lossy is %t", name, lossy)
		}
	}
}

func TestReplication_WarnsRarelyAboutARunningPeer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log strings.Builder
		r := &Replication{Up: func(node string) bool { return node != "dead" }, Log: slog.New(slog.NewTextHandler(&log, nil))}
		fail := func(node string) {
			for shard := range uint32(12) {
				r.appendFailed(follower{shard, node}, errors.New("timeout"))
			}
		}
		fail("restarted")
		for range 30 {
			fail("dead")
			fail("slow")
			<-time.After(30 * time.Second)
		}
		if text := log.String(); strings.Count(text, "\n") != 3 || strings.Count(text, "peer=slow") != 3 {
			t.Errorf("want three warnings in 15 minutes:\n%s", text)
		}
	})
}
