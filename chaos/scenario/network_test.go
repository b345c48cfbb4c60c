package scenario

import (
	"fmt"
	"strings"
	"testing"
)

func TestTarget_Network(t *testing.T) {
	// The kill uses up the blast radius, so the links must not count as faults.
	const file = "version: 1\nname: x\nproves: One. Two.\ntarget: {%s}\nmethod: [{at: 1s, fault: kill, select: count=1, for: 1s}]"
	for _, tc := range [][2]string{
		{"network: continents", "map[eu-west/ap-south:130ms eu-west/us-east:80ms us-east/ap-south:210ms] 2ms 0.1 50"},
		{"network: continents, jitter: 0s, loss_percent: 0, bandwidth_mbit: 0", "] 0s 0 0"},
		{"network: continents, rtt: {us-east/eu-west: 1s}", "map[eu-west/ap-south:130ms us-east/ap-south:210ms us-east/eu-west:1s]"},
		{"network: continents, regions: [ap-south, us-east], nodes: [2, 1]", "map[us-east/ap-south:210ms]"},
		{"jitter: 5ms, loss_percent: 0.5, bandwidth_mbit: 2.5", "map[] 5ms 0.5 2.5"},
		{"network: moon", "the only profile is continents"},
		{"network: continents, regions: [eu-west, us-east, sa]", "no round trip for us-east/sa"},
		{"network: continents, regions: [eu-west], nodes: [3]", "add a region"},
		{"loss_percent: 100", "below 100"},
		{"loss_percent: -1", "below 100"},
		{"loss_percent: .nan", "below 100"},
		{"bandwidth_mbit: -1", "0 for no limit"},
		{"jitter: -1ms", "negative"},
	} {
		s, err := Parse("x", fmt.Appendf(nil, file, tc[0]))
		got := fmt.Sprint(err)
		if err == nil {
			got = fmt.Sprint(s.Target.RTT, s.Target.Jitter, *s.Target.LossPercent, *s.Target.BandwidthMbit)
		}
		if !strings.Contains(got, tc[1]) {
			t.Errorf("%s: got %s, want %s", tc[0], got, tc[1])
		}
	}
}
