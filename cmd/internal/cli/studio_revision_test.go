package cli

import (
	"fmt"
	"testing"
	"time"
)

func TestRevision_InForceAt(t *testing.T) {
	const hourMS = 3_600_000
	r := releaseReport{Version: "1.0.0", Switches: []switchReport{{"1.0.0+r1", hourMS}, {"1.0.0+r2", 20 * hourMS}, {"1.0.0+r1", 21 * hourMS}}}
	for atMS, want := range map[int64]string{
		hourMS - 1:  "1.0.0[]",
		hourMS:      "1.0.0+r1[1.0.0]",
		13 * hourMS: "1.0.0+r1[]",
		20 * hourMS: "1.0.0+r2[1.0.0+r1]",
		22 * hourMS: "1.0.0+r1[1.0.0+r2]",
	} {
		if got := fmt.Sprint(r.inForceAt(time.UnixMilli(atMS))); got != want {
			t.Errorf("at %d ms: got %s, want %s", atMS, got, want)
		}
	}
}
