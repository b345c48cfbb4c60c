package members

import (
	"slices"
	"time"

	"github.com/edgereel/edgereel/node/shards/placement"
)

const (
	// redialTime lets a node connect again after a stall of its own has closed all its connections.
	redialTime = 750 * time.Millisecond
	// joinTime lets a node that has just started open its first connections.
	joinTime = 5 * time.Second
)

// Reach tells whether this node is cut off from a shard in another area (PROTOCOL 60). It goes by
// connections, because gossip takes seconds to report a loss, and can report a false one.
type Reach struct {
	Node, Region string
	Started      time.Time
	Placement    func() *placement.Placement
	// Leader returns a shard's leader according to gossip, or "".
	Leader func(shard uint32) string
	// Inbound reports whether a node is connected to this one, and else when it last was.
	Inbound func(node string) (open bool, closed time.Time)
	// RTT knows the round trip to each node to which this one is connected.
	RTT func(node string) (time.Duration, bool)
}

// CutOff returns a shard's area and voters if that is another area, and this node has a connection
// with none of them. Otherwise it returns no voters.
func (r Reach) CutOff(shard uint32) (area string, voters []string) {
	p := r.Placement()
	if len(p.Areas) == 0 {
		return "", nil
	}
	s := p.Group(shard)
	if s == nil || s.Votes(r.Node) {
		return "", nil
	}
	area = p.Areas[s.Home]
	if area == "" || area == p.Areas[r.Region] || time.Since(r.Started) < joinTime || slices.ContainsFunc(s.Voters, r.reaches) {
		return "", nil
	}
	if leader := r.Leader(shard); leader != "" && r.reaches(leader) {
		return "", nil // this node's placement is out of date
	}
	return area, slices.Clone(s.Voters)
}

func (r Reach) reaches(node string) bool {
	if open, closed := r.Inbound(node); open || time.Since(closed) < redialTime {
		return true
	}
	_, open := r.RTT(node)
	return open
}
