package experiment

import (
	"fmt"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/chaos/scenario"
	"github.com/edgereel/edgereel/testkit/tier"
)

func TestLaunchDoubts(t *testing.T) {
	s, _, err := scenario.Ready("dead-link")
	if err != nil {
		t.Fatal(err)
	}
	for want, seen := range map[string][]Launches{
		"[]":                              {{Node: "eu", Succeeded: 9, LongestMS: 12_000}},
		"aborted no launches":             nil,
		"slo_missed no launch through eu": {{Node: "eu"}},
		"slo_missed a launch through eu":  {{Node: "eu", Succeeded: 9, LongestMS: 12_001}},
	} {
		if got := fmt.Sprint(launchDoubts(s, seen)); !strings.Contains(got, want) {
			t.Errorf("got %s, want %q", got, want)
		}
	}
}

func TestLong_DeadLink(t *testing.T) {
	tier.Long(t)
	for _, seen := range runBuiltIn(t, "dead-link").Timeline.Launches {
		if t.Logf("%+v", seen); seen.Succeeded == 0 {
			t.Errorf("%s launched nothing", seen.Node)
		}
	}
}
