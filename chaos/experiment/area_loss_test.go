package experiment

import (
	"testing"

	"github.com/edgereel/edgereel/audit/history"
	"github.com/edgereel/edgereel/chaos/scenario"
	"github.com/edgereel/edgereel/testkit/tier"
)

func TestLong_AreaRestoreScenario(t *testing.T) {
	tier.Long(t)
	r := runBuiltIn(t, "areas-restore")
	if o := r.failuresObjective(); len(r.Timeline.Losses) != 2 || !o.Examined || o.Measured > 0 {
		t.Errorf("the losses were %+v, and the other areas had %+v", r.Timeline.Losses, o)
	}
}

// Shard 2 is lost from second 110 to 120, and shard 1 earlier and later.
func TestObjectives_OthersNeverFail(t *testing.T) {
	for name, tc := range map[string]struct {
		calls []history.Record
		met   bool
	}{
		"nothing to measure":     {[]history.Record{op("lost", 111, 112, history.Unknown)}, false},
		"only the lost one":      {[]history.Record{op("lost", 111, 112, history.Unknown), op("spared", 111, 112, history.Applied)}, true},
		"a failure":              {[]history.Record{op("spared", 111, 112, history.NotAppliedRetryable), op("spared", 112, 113, history.Applied)}, false},
		"a timeout with a retry": {[]history.Record{op("spared", 111, 127, history.Applied)}, false},
		"a call in flight":       {[]history.Record{op("spared", 109, 125, history.Applied), op("spared", 112, 113, history.Applied)}, false},
		"an earlier failure":     {[]history.Record{op("spared", 108, 109, history.Unknown), op("spared", 112, 113, history.Applied)}, true},
		"its own earlier outage": {[]history.Record{op("spared", 95, 111, history.Unknown), op("spared", 112, 113, history.Applied)}, true},
	} {
		r := &Result{
			Records:       append([]history.Record{{Kind: history.KindRead, Wallet: "spared", Shard: 1}, {Kind: history.KindRead, Wallet: "lost", Shard: 2}}, tc.calls...),
			Timeline:      Timeline{Events: []Event{{AtNS: seconds(110), Kind: EventInject, ID: 1}, {AtNS: seconds(120), Kind: EventHeal, ID: 1}}},
			maybeNoQuorum: map[uint32][]period{1: {{seconds(90), seconds(100)}, {seconds(130), seconds(140)}}, 2: {{seconds(110), seconds(120)}}},
		}
		if got := r.objectives(scenario.SLO{OthersNeverFail: true}); len(got) != 1 || got[0].Met != tc.met {
			t.Errorf("%s: %+v", name, got)
		}
	}
}
