package capacity_test

import (
	"fmt"
	"testing"

	"github.com/edgereel/edgereel/node/telemetry/capacity"
)

func TestUsage_KeepsTheFullestAndTheNearlyFull(t *testing.T) {
	for want, used := range map[string][]int64{
		"[{ 0 100}]":                         nil,
		"[{0 0 100}]":                        {0},
		"[{1 79 100}]":                       {3, 79, 50},
		"[{3 99 100} {1 81 100} {4 80 100}]": {3, 81, 79, 99, 80},
	} {
		usage := capacity.Usage{}
		record := usage.Of(capacity.StudioKeys, 100)
		for i, n := range used {
			record(fmt.Sprint(i), n)
		}
		if got := fmt.Sprint(usage[capacity.StudioKeys.ID]); got != want {
			t.Errorf("%v gives %s, want %s", used, got, want)
		}
	}
}

func TestUsage_LimitsTheSeries(t *testing.T) {
	usage := capacity.Usage{}
	record := usage.Of(capacity.StudioKeys, 1000)
	for i := range int64(1000) {
		record(fmt.Sprint(i), i)
	}
	if got := usage[capacity.StudioKeys.ID]; len(got) != 20 || got[0].Used != 999 || got[19].Used != 980 {
		t.Errorf("kept %v", got)
	}
}
