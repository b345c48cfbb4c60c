package dev

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/edgereel/edgereel/internal/timetext"
	"github.com/edgereel/edgereel/node/config"
)

// maxRTT is the largest round-trip time that --rtt accepts. Real terrestrial routes
// are far faster.
const maxRTT = 2 * time.Second

// roundTrip is the emulated round-trip time between two regions.
type roundTrip struct {
	a, b string
	time time.Duration
}

// parseRTT parses a list such as "eu-west/us-east=80ms,eu-west/ap-south=120ms".
func parseRTT(text string) ([]roundTrip, error) {
	if text == "" {
		return nil, nil
	}
	var all []roundTrip
	for _, part := range strings.Split(text, ",") {
		pair, value, found := strings.Cut(part, "=")
		a, b, two := strings.Cut(pair, "/")
		if !found || !two {
			return nil, fmt.Errorf("--rtt: %q is not REGION/REGION=TIME, such as eu-west/us-east=80ms", part)
		}
		for _, region := range []string{a, b} {
			if !slices.ContainsFunc(sites[:], func(s site) bool { return s.region == region }) {
				return nil, fmt.Errorf("--rtt: there is no region %q; use two of %s", region, strings.Join(regionNames(), ", "))
			}
		}
		if a == b {
			return nil, fmt.Errorf("--rtt: %q names one region twice; a region has one node here", part)
		}
		took, err := timetext.Duration(value)
		if err != nil {
			return nil, fmt.Errorf("--rtt: %q is not a time; write it with its unit, such as 80ms", value)
		}
		if took <= 0 || took > maxRTT {
			return nil, fmt.Errorf("--rtt: %s is out of range; it must be above 0 and at most %s", value, maxRTT)
		}
		if slices.ContainsFunc(all, func(r roundTrip) bool { return r.joins(a, b) }) {
			return nil, fmt.Errorf("--rtt: %s and %s are named twice; give each pair one time", a, b)
		}
		all = append(all, roundTrip{a: a, b: b, time: took})
	}
	return all, nil
}

func regionNames() []string {
	var names []string
	for _, s := range sites {
		names = append(names, s.region)
	}
	return names
}

func (r roundTrip) joins(a, b string) bool { return r.a == a && r.b == b || r.a == b && r.b == a }

// delays returns the emulated one-way delays from a site's node to its peers. Each is
// half of the round-trip time, because the peer adds the other half.
func delays(all []roundTrip, own site) []config.Delay {
	var list []config.Delay
	for _, s := range sites {
		for _, r := range all {
			if r.joins(own.region, s.region) {
				list = append(list, config.Delay{Node: s.node, OneWayMS: float64(r.time.Nanoseconds()) / 2e6})
			}
		}
	}
	return list
}

// describeRTT formats the round-trip times for the startup guide.
func describeRTT(all []roundTrip) string {
	var words []string
	for _, r := range all {
		words = append(words, fmt.Sprintf("%s/%s %s", r.a, r.b, r.time))
	}
	return strings.Join(words, ", ")
}

// Validate returns an error if the options are invalid.
func (o Options) Validate() error {
	_, err := parseRTT(o.RTT)
	return err
}
