package config

import (
	"fmt"
	"time"
)

// Emulation adds artificial network latency between nodes, for testing on one machine.
// Do not use it in production.
type Emulation struct {
	// Delays apply to the mesh packets that this node sends. The delay in the opposite
	// direction is set in the other node's file.
	Delays []Delay `koanf:"delays" yaml:"delays,omitempty"`
}

// Delay is the latency added to packets sent to one node.
type Delay struct {
	// Node is the destination, and OneWayMS is the added latency.
	Node     string  `koanf:"node" yaml:"node"`
	OneWayMS float64 `koanf:"one_way_ms" yaml:"one_way_ms"`
}

// maxOneWayMS is far above the latency of any terrestrial route.
const maxOneWayMS = 1000

// OneWay returns OneWayMS as a duration.
func (d Delay) OneWay() time.Duration { return time.Duration(d.OneWayMS * float64(time.Millisecond)) }

func (c Config) validateEmulation(v *checks) {
	seen := map[string]bool{c.Node: true}
	for i, d := range c.Emulation.Delays {
		key := fmt.Sprintf("emulation.delays[%d]", i)
		_, ok := c.Peer(d.Node)
		v.want(ok, key+".node", "%q is not in peers; add it there or correct the name", d.Node)
		v.want(!seen[d.Node], key+".node", "%q is this node or listed twice", d.Node)
		seen[d.Node] = true
		v.want(d.OneWayMS > 0 && d.OneWayMS <= maxOneWayMS, key+".one_way_ms", "is %v; it must be positive and at most %d", d.OneWayMS, maxOneWayMS)
	}
}
