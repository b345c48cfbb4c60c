package traffic

import (
	"testing"

	"github.com/edgereel/edgereel/node/config"
)

func TestFitConnections(t *testing.T) {
	for memory, want := range map[int64][3]int{100 << 20: {64, 160, 128}, 1 << 30 / 10 * 9: {3174, 7935, 6348}, 1 << 40: {16384, 81920, 65536}} {
		if got := FitConnections(config.Traffic{}, memory); [3]int{got.StreamConnections, got.HTTPConnections, got.HTTPConnectionsPerAddress} != want {
			t.Errorf("%d bytes allow %+v, want %v", memory, got, want)
		}
		if got := FitConnections(config.Traffic{StreamConnections: 1e5, HTTPConnections: 7}, memory); got.StreamConnections != 1e5 || got.HTTPConnections != 7 || got.WithDefaults(0).HTTPConnectionsPerAddress != 0 {
			t.Errorf("%d bytes override the settings: %+v", memory, got)
		}
	}
}
