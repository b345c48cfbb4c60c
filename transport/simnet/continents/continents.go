// Package continents defines the network profile "continents": three distant regions on
// ordinary long-distance links. Scenarios, simulations and benchmarks share it.
package continents

import (
	"time"

	"github.com/edgereel/edgereel/transport/simnet"
)

// Name selects the profile in a scenario.
const Name = "continents"

// Each direction of every link has these properties.
const (
	Jitter        = 2 * time.Millisecond
	Loss          = 0.001
	BandwidthMbit = 50
)

// Regions are the profile's regions, in the order of the indexes that RTT and Path take.
var Regions = [3]string{"eu-west", "us-east", "ap-south"}

// RTT returns the round trip between two regions, which is 0 within a region.
func RTT(a, b int) time.Duration {
	return [3][3]time.Duration{{0, 80, 130}, {80, 0, 210}, {130, 210, 0}}[a][b] * time.Millisecond
}

// Path returns one direction of the simulated link between two different regions.
func Path(a, b int) simnet.Path {
	return simnet.Path{Delay: RTT(a, b) / 2, Jitter: Jitter, Loss: Loss, BandwidthMbit: BandwidthMbit}
}
