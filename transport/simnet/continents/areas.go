package continents

import (
	"slices"
	"time"

	"github.com/edgereel/edgereel/transport/simnet"
)

// Areas has the name of an area on each continent, in the order of Regions.
var Areas = [3]string{"eu", "us", "ap"}

// AreaRegions lists the three regions of each area. The first one is in Regions.
var AreaRegions = [3][]string{{"eu-west", "eu-central", "eu-north"}, {"us-east", "us-central", "us-north"}, {"ap-south", "ap-central", "ap-east"}}

// Locate returns the index of a region's area, and its index in that area. Both are 0 for an unknown region.
func Locate(region string) (area, index int) {
	for area, regions := range AreaRegions {
		if index := slices.Index(regions, region); index >= 0 {
			return area, index
		}
	}
	return 0, 0
}

// AreaPath is like [Path], for any two of AreaRegions. Round trips within an area take 15 to 35 ms.
func AreaPath(from, to string) simnet.Path {
	a, i := Locate(from)
	b, k := Locate(to)
	path := Path(a, b)
	switch {
	case from == to:
		path = simnet.Path{Delay: time.Millisecond}
	case a == b:
		path.Delay = [3][3]time.Duration{{0, 15, 25}, {15, 0, 35}, {25, 35, 0}}[i][k] * time.Millisecond / 2
	}
	return path
}
