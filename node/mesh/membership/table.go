package membership

import (
	"maps"
	"math"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/memberlist"
)

// table holds this node's view of all members. memberlist updates it through delegate
// callbacks while holding its own lock, so to avoid deadlock no method here calls
// memberlist. The mutex guards the fields after it and is held only briefly.
type table struct {
	now  func() time.Time
	keep time.Duration
	// probe is the pause between two of this node's own probes.
	probe time.Duration
	// transport, if not nil, reports when any traffic last arrived from a node. That
	// shows that the node is alive even if it has not responded to a probe.
	transport hearer
	// names, if not nil, is told the mesh addresses of the live members.
	names namer
	// wake signals that events are queued.
	wake chan struct{}

	mu      sync.Mutex
	self    string
	own     []byte
	members map[string]*record
	events  []Event
	// unsettled is when this node started, or when it last learned that a peer has the
	// wrong address for this node.
	unsettled time.Time
}

// roundTripper is a transport that measures its connections.
type roundTripper interface {
	RTT(addr string) time.Duration
}

type record struct {
	member  Member
	addr    string
	leaving bool
	// heard is when the member joined, or last responded to a probe from this node.
	heard time.Time
}

var (
	_ memberlist.EventDelegate    = (*table)(nil)
	_ memberlist.PingDelegate     = (*table)(nil)
	_ memberlist.Delegate         = (*table)(nil)
	_ memberlist.ConflictDelegate = (*table)(nil)
)

// NotifyJoin records a live node. It copies the data, because memberlist keeps
// modifying its Node values (memberlist issue 306).
func (t *table) NotifyJoin(n *memberlist.Node) { t.note(n, Joined) }

// NotifyUpdate notes new metadata.
func (t *table) NotifyUpdate(n *memberlist.Node) { t.note(n, Updated) }

// NotifyLeave records that a node has left or died. memberlist does not report which,
// so a node announces a planned shutdown in its metadata beforehand.
func (t *table) NotifyLeave(n *memberlist.Node) { t.note(n, Lost) }

func (t *table) note(n *memberlist.Node, kind Kind) {
	now := t.now()
	told, err := decodeMeta(n.Meta)
	t.mu.Lock()
	defer t.mu.Unlock()
	r := t.members[n.Name]
	if r == nil {
		r = &record{member: Member{Node: n.Name, Self: n.Name == t.self}}
		t.members[n.Name] = r
	}
	r.addr = n.Address()
	ip, _ := netip.AddrFromSlice(n.Addr)
	r.member.IP = ip.Unmap()
	if err == nil {
		told.fill(&r.member)
		r.leaving = told.Leaving
	}
	switch kind {
	case Joined:
		r.member.State, r.member.Since, r.heard = StateAlive, now, now
	case Lost:
		r.member.State, r.member.Since = StateDead, now
		if r.leaving {
			kind, r.member.State = Left, StateLeft
		}
		// A node that is gone cannot be a leader.
		r.member.Leads = nil
	default: // the metadata is all that changed
	}
	if r.member.State == StateAlive {
		t.setHostName(n.Name, r.member.Mesh)
	} else {
		t.setHostName(n.Name, "")
	}
	t.events = append(t.events, Event{Kind: kind, Member: r.member.clone()})
	select {
	case t.wake <- struct{}{}:
	default:
	}
}

func (t *table) setHostName(node, addr string) {
	if t.names != nil {
		t.names.SetHostName(node, addr)
	}
}

// NotifyPingComplete notes an answered probe.
func (t *table) NotifyPingComplete(n *memberlist.Node, rtt time.Duration, _ []byte) {
	now := t.now()
	t.mu.Lock()
	defer t.mu.Unlock()
	if r := t.members[n.Name]; r != nil {
		r.heard, r.member.RTT = now, rtt
	}
}

// NotifyConflict is called when memberlist sees two addresses for one live node. If
// that node is the local one, it has restarted at a new address and a peer still has
// the old address. NotifyConflict then makes runJoin announce the new address again.
func (t *table) NotifyConflict(known, _ *memberlist.Node) {
	if known.Name != t.self {
		// memberlist ignores the node's announcements until the old address has failed, so the
		// host name must not hide that failure.
		t.setHostName(known.Name, "")
		return
	}
	now := t.now()
	t.mu.Lock()
	defer t.mu.Unlock()
	t.unsettled = now
}

// settling reports whether the other nodes may not have learned this node's current
// address yet.
func (t *table) settling() bool {
	now := t.now()
	t.mu.Lock()
	defer t.mu.Unlock()
	return now.Sub(t.unsettled) < settle
}

// AckPayload adds no payload to probe responses.
func (t *table) AckPayload() []byte { return nil }

// NodeMeta returns this node's metadata.
func (t *table) NodeMeta(int) []byte {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.own
}

// NotifyMsg, GetBroadcasts, LocalState and MergeRemoteState do nothing, because no
// application messages use gossip.
func (t *table) NotifyMsg([]byte)                {}
func (t *table) GetBroadcasts(int, int) [][]byte { return nil }
func (t *table) LocalState(bool) []byte          { return nil }
func (t *table) MergeRemoteState([]byte, bool)   {}

func (t *table) setOwn(b []byte) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.own = b
}

// list returns copies of all members, sorted by name. It first forgets members that
// died or left more than Config.KeepGone ago.
func (t *table) list() []Member {
	now := t.now()
	t.mu.Lock()
	defer t.mu.Unlock()
	for name, r := range t.members {
		if r.member.State != StateAlive && now.Sub(r.member.Since) > t.keep {
			delete(t.members, name)
		}
	}
	// A peer is suspect if it has been silent for longer than the largest normal gap
	// between its probe responses. memberlist probes one peer per interval, and
	// shuffles the order after each pass. With n members, the gap is at most 2n-1
	// intervals:
	//
	//	2n-3  the peer is probed first in one pass and last in the next
	//	  +1  the response of a distant peer is slow
	//	  +1  memberlist skips an interval if it picks this node twice in a row
	//
	// Other traffic from the peer also counts as a response, because a probe can time
	// out while the first connection is still being opened.
	overdue := time.Duration(2*len(t.members)-1) * t.probe
	members := make([]Member, 0, len(t.members))
	for _, name := range slices.Sorted(maps.Keys(t.members)) {
		r := t.members[name]
		m := r.member.clone()
		if m.State == StateAlive && !m.Self && now.Sub(r.heard) > overdue && t.silent(name) > overdue {
			m.State = StateSuspect
		}
		// memberlist reports no round trip that is longer than its probe timeout.
		if links, ok := t.transport.(roundTripper); ok && !m.Self && now.Sub(r.heard) > overdue {
			m.RTT = max(m.RTT, links.RTT(r.addr))
		}
		members = append(members, m)
	}
	return members
}

// silent returns the time since the transport last received anything from a node.
func (t *table) silent(node string) time.Duration {
	if t.transport == nil || mutantNearProbe {
		return math.MaxInt64
	}
	return time.Since(t.transport.Heard(node))
}

func (t *table) isAlive(node string) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	r := t.members[node]
	return r != nil && r.member.State == StateAlive
}

// takeEvents empties the queue.
func (t *table) takeEvents() []Event {
	t.mu.Lock()
	defer t.mu.Unlock()
	events := t.events
	t.events = nil
	return events
}
