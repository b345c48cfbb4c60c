package experiment

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/edgereel/edgereel/client"
)

// Layout describes the cluster on which a run took place.
type Layout struct {
	Cluster string `json:"cluster,omitempty"` // its name
	Own     bool   `json:"own"`               // whether it was started for the run
	Shards  int    `json:"shards"`
	Nodes   []Node `json:"nodes"`
	Links   []Link `json:"links"`
}

// Node is one node of a Layout. Runs of v0.6.0 and older did not record its versions.
type Node struct {
	Name     string   `json:"name"`
	Region   string   `json:"region,omitempty"`
	Versions []string `json:"versions,omitempty"` // those that it ran, in order
	Shards   []uint32 `json:"shards,omitempty"`   // those in which it voted at the end
}

// Link is the network between two regions, apart from the faults.
type Link struct {
	From string `json:"from"`
	To   string `json:"to"`
	// MeasuredRTTMS is the longest round trip that their nodes reported before the first fault.
	MeasuredRTTMS float64 `json:"measured_rtt_ms,omitempty"`
	RTTMS         float64 `json:"rtt_ms,omitempty"`         // emulated
	JitterMS      float64 `json:"jitter_ms,omitempty"`      // emulated
	LossPercent   float64 `json:"loss_percent,omitempty"`   // emulated
	BandwidthMbit float64 `json:"bandwidth_mbit,omitempty"` // emulated
}

// noteNodes adds the nodes and versions that are new in the statuses.
func (l *Layout) noteNodes(all statuses) {
	for _, name := range slices.Sorted(maps.Keys(all)) {
		n, status := l.node(name), all[name]
		l.Cluster, n.Region = status.GetCluster(), status.GetRegion()
		n.Versions = slices.Compact(append(n.Versions, status.GetVersion()))
	}
}

// noteLinks adds the round trips in the statuses.
func (l *Layout) noteLinks(all statuses) {
	for _, status := range all {
		for _, m := range status.GetLinks() {
			if peer := all[m.GetPeer()]; peer != nil && peer.GetRegion() != status.GetRegion() {
				link := l.link(status.GetRegion(), peer.GetRegion())
				link.MeasuredRTTMS = max(link.MeasuredRTTMS, milliseconds(time.Duration(m.GetRoundTripUs())*time.Microsecond))
			}
		}
	}
}

// node and link return an entry, which they insert in order if it is missing.
func (l *Layout) node(name string) *Node {
	i, found := slices.BinarySearchFunc(l.Nodes, name, func(n Node, name string) int { return cmp.Compare(n.Name, name) })
	if !found {
		l.Nodes = slices.Insert(l.Nodes, i, Node{Name: name})
	}
	return &l.Nodes[i]
}

func (l *Layout) link(a, b string) *Link {
	link := Link{From: min(a, b), To: max(a, b)}
	i, found := slices.BinarySearchFunc(l.Links, link, func(a, b Link) int { return cmp.Or(cmp.Compare(a.From, b.From), cmp.Compare(a.To, b.To)) })
	if !found {
		l.Links = slices.Insert(l.Links, i, link)
	}
	return &l.Links[i]
}

// noteLinks records the round trips that the nodes last reported.
func (r *run) noteLinks() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.timeline.Observed.noteLinks(r.latest)
}

// layout completes what the nodes reported with the voters and the scenario's target.
func (e *evidence) layout() Layout {
	c, seen := e.cluster(), e.timeline.Observed
	l := Layout{Cluster: seen.Cluster, Own: c.Own, Shards: len(c.Shards), Nodes: append([]Node{}, seen.Nodes...), Links: append([]Link{}, seen.Links...)}
	for _, name := range c.Nodes {
		l.node(name)
	}
	for _, s := range c.Shards {
		for _, name := range s.Nodes {
			n := l.node(name)
			n.Shards = append(n.Shards, s.Shard)
		}
	}
	if !c.Own {
		return l
	}
	t := e.scenario.Target
	for _, m := range t.Members() {
		l.node(m.Node).Region = m.Region
	}
	for i, from := range t.Regions {
		for _, to := range t.Regions[:i] {
			link, b := l.link(from, to), background(t, client.Node{Region: from}, client.Node{Region: to})
			link.RTTMS, link.JitterMS, link.LossPercent, link.BandwidthMbit = milliseconds(2*b.Delay), milliseconds(b.Jitter), 100*b.Loss, b.BandwidthMbit
		}
	}
	return l
}
