package hostcheck

import (
	"errors"
	"math"
	"strings"
	"testing"
	"time"

	"github.com/edgereel/edgereel/cmd/internal/doctor/finding"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/peers/reach"
)

var errUnread = errors.New("it cannot be read")

// judged is a finding, its right state, and a part of what it has to say and to advise.
type judged struct {
	got      finding.Finding
	state    finding.State
	says, do string
}

func checkJudged(t *testing.T, check string, all map[string]judged) {
	t.Helper()
	for name, c := range all {
		if f := find(t, []finding.Finding{c.got}, check); f.State != c.state || !strings.Contains(f.Says, c.says) || !strings.Contains(f.Do, c.do) {
			t.Errorf("%s: %+v, want %s, %q, %q", name, f, c.state, c.says, c.do)
		}
	}
}

func TestSyncSpeed(t *testing.T) {
	const ms = time.Millisecond
	of := func(took ...time.Duration) finding.Finding { return syncSpeed(took, nil) }
	checkJudged(t, "disk speed", map[string]judged{
		"at the limit":   {of(10 * ms), finding.Fine, "median 10ms", ""},
		"above it":       {of(10100 * time.Microsecond), finding.Warning, "median 10.1ms", "faster disk"},
		"one slow sync":  {of(ms, 80*ms, 2*ms), finding.Fine, "median 2ms, maximum 80ms", ""},
		"one quick sync": {of(30*ms, ms, 20*ms), finding.Warning, "median 20ms, maximum 30ms", "faster disk"},
		"no write":       {syncSpeed(nil, errUnread), finding.Failed, errUnread.Error(), "`data` in node.yaml"},
	})
}

func TestPeer_Clock(t *testing.T) {
	of := func(ahead, roundTrip time.Duration, overTCP bool) finding.Finding {
		return peer(reach.Peer{To: reach.Open, From: reach.Open, ClockAhead: ahead, RoundTrip: roundTrip}, config.Peer{Node: "us-1"}, overTCP)
	}
	const ms, repair = time.Millisecond, "fix time synchronisation"
	checkJudged(t, "node us-1", map[string]judged{
		"at the limit":          {of(2000*ms, 0, true), finding.Fine, "both ways", ""},
		"ahead":                 {of(2010*ms, 0, true), finding.Failed, "2.01s apart", repair},
		"behind":                {of(-2010*ms, 0, true), finding.Failed, "2.01s apart", repair},
		"the way explains it":   {of(-2100*ms, 200*ms, true), finding.Fine, "reached in 200ms", ""},
		"the way is too short":  {of(2110*ms, 200*ms, true), finding.Failed, "2.11s apart", repair},
		"TCP is closed as well": {of(time.Minute, ms, false), finding.Failed, "1m0s apart", repair},
		"a wrong time zone":     {of(5*time.Hour+30*time.Minute+ms, ms, true), finding.Failed, "5h30m0s apart", repair},
		"a wrong day":           {of(24*time.Hour, ms, true), finding.Failed, "24h0m0s apart", repair},
		"a wrong week":          {of(-7*24*time.Hour, ms, true), finding.Failed, "168h0m0s apart", repair},
		"the most that fits":    {of(math.MinInt64, ms, true), finding.Failed, "2562047h", repair},
	})
}
