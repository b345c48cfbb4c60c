package alarms

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"math"
	"os"
	"testing"

	"github.com/edgereel/edgereel/gamelogic/gate"
	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/storage/blobs"
)

func TestLimits(t *testing.T) {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	store, err := blobs.Open(blobs.Config{Dir: t.TempDir()})
	must(err)
	defer func() { must(store.Close()) }()
	put := func(document any) registry.Digest {
		text, err := json.Marshal(document)
		must(err)
		must(store.Put(sha256.Sum256(text), int64(len(text)), bytes.NewReader(text)))
		return sha256.Sum256(text)
	}
	text, err := os.ReadFile("../../../gamelogic/gate/testdata/closed-boxes.json")
	must(err)
	sheet, err := gate.ParsePAR(text)
	must(err)
	for name, c := range map[string]struct {
		choices bool
		optimal string
		exact   gate.Exact
		want    float64
	}{
		"sampled":                          {false, "", gate.Exact{}, 0.92},
		"enumerated":                       {false, "", gate.Exact{Countable: true, RTP: 0.9004}, 0.9004},
		"no rtp_optimal":                   {true, "", gate.Exact{}, 1},
		"sampled rtp_optimal":              {true, "0.95", gate.Exact{}, 0.97},
		"rtp_optimal near 1":               {true, "199/200", gate.Exact{}, 1},
		"rtp_optimal above 1":              {true, "2.4", gate.Exact{}, 1},
		"rtp_optimal above the proved one": {true, "2.4", gate.Exact{Countable: true, RTP: 0.9, RTPOptimal: "93/100"}, 0.93},
		"only a proved optimum":            {true, "", gate.Exact{Countable: true, RTP: 0.9, RTPOptimal: "93/100"}, 0.93},
		"a loose bound":                    {true, "2.4", gate.Exact{Countable: true, RTPOptimal: "12/5", OnlyBounds: true}, 1},
		"rtp_optimal within a loose bound": {true, "0.95", gate.Exact{Countable: true, RTPOptimal: "12/5", OnlyBounds: true}, 0.97},
	} {
		sheet.Modes[0].RTPOptimal = c.optimal
		report := gate.Report{Kind: gate.ReportKind, Schema: gate.ReportVersion, Modes: []gate.Mode{{
			Mode: "base", Exact: &c.exact,
			Distribution: &gate.Distribution{CostMinor: 10, Points: []gate.Point{{WinMinor: 9, Probability: 1}}},
		}}}
		if c.exact.RTPWorst = "0"; !c.choices {
			report.Checks = []gate.Result{{Name: "player-choices", Mode: "base", Verdict: gate.Pass}}
		}
		limits, err := (&Service{Blobs: store}).limitsOf(&registry.Release{
			Report: put(&report), ParSheet: put(sheet), Modes: []registry.Mode{{Name: "base", RTP: "0.9", CostX100: 5000, MaxWinX: 1000}},
		})
		if got := limits["base"]; err != nil || math.Abs(got.MaxRTP-c.want) > 1e-9 || got.MaxWin != 20 {
			t.Errorf("%s: got %+v, %v; want a limit of %g", name, got, err, c.want)
		}
	}
}
