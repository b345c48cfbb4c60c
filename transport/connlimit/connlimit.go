// Package connlimit limits a server's open connections, in total and by client network. A
// connection that its client keeps only as a standby gives its place to a new one.
package connlimit

import (
	"net"
	"net/netip"
	"sync"
)

// Config holds the limits for new connections.
type Config struct {
	// PerNetwork may be 0 for no limit.
	Total, PerNetwork int
	// NetworkOf returns a peer's network, and whether the peer is exempt from PerNetwork.
	NetworkOf func(net.Addr) (network netip.Prefix, exempt bool)
}

// Limit counts open connections. The mutex guards the fields below it, and those of its slots.
type Limit struct {
	name    Error
	reached func(Error)

	mu        sync.Mutex
	cfg       Config
	all       group
	byNetwork map[netip.Prefix]*group
}

// group holds the connections that one limit applies to. open includes the standbys.
type group struct {
	open     int
	standbys map[*Slot]struct{}
}

func (g *group) inUse() int { return g.open - len(g.standbys) }

// New returns a limit named Streams or HTTP, which must be configured before use. It calls
// reached for each connection that it refuses or evicts.
func New(name Error, reached func(Error)) *Limit {
	return &Limit{name: name, reached: reached, byNetwork: map[netip.Prefix]*group{}}
}

// Configure replaces the limits. It closes no connection.
func (l *Limit) Configure(cfg Config) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.cfg = cfg
}

// Check returns an Error if Reserve would refuse peer now. It reserves and evicts nothing, so
// peer may be an address that no handshake has verified yet.
func (l *Limit) Check(peer net.Addr) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if full, name := l.full(peer, (*group).inUse); full != nil {
		return name
	}
	return nil
}

// full returns and reports the narrowest group of peer whose size has reached its limit, if any.
func (l *Limit) full(peer net.Addr, size func(*group) int) (g *group, name Error) {
	network, exempt := l.cfg.NetworkOf(peer)
	switch own := l.byNetwork[network]; {
	case own != nil && !exempt && l.cfg.PerNetwork > 0 && size(own) >= l.cfg.PerNetwork:
		g, name = own, l.name+perAddress
	case size(&l.all) >= l.cfg.Total:
		g, name = &l.all, l.name
	default:
		return nil, ""
	}
	l.reached(name)
	return g, name
}

// Admit implements Admitter.
func (l *Limit) Admit(peer net.Addr) (release func(), ok bool) {
	slot, err := Reserve(l, peer, nil)
	if err != nil {
		return nil, false
	}
	return slot.Release, true
}

// Admitter is a Limit, or another program's limit, which has no name and knows no standbys.
type Admitter interface {
	Admit(peer net.Addr) (release func(), ok bool)
}

// Reserve returns a slot for a new connection, or an Error. A nil limit admits everyone. evict
// must close the connection, and may be nil if that never becomes a standby.
func Reserve(limit Admitter, peer net.Addr, evict func()) (*Slot, error) {
	switch l := limit.(type) {
	case nil:
		return &Slot{Release: func() {}}, nil
	case *Limit:
		slot, evicted, err := l.reserve(peer, evict)
		if evicted != nil {
			evicted.evict()
		}
		return slot, err
	}
	if release, ok := limit.Admit(peer); ok {
		return &Slot{Release: release}, nil
	}
	return nil, Unnamed
}

func (l *Limit) reserve(peer net.Addr, evict func()) (slot, evicted *Slot, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if full, name := l.full(peer, (*group).inUse); full != nil {
		return nil, nil, name
	}
	if full, _ := l.full(peer, func(g *group) int { return g.open }); full != nil {
		for evicted = range full.standbys {
			break
		}
		evicted.leave()
	}
	network, _ := l.cfg.NetworkOf(peer)
	if l.byNetwork[network] == nil {
		l.byNetwork[network] = &group{}
	}
	slot = &Slot{limit: l, network: network, evict: evict, groups: []*group{&l.all, l.byNetwork[network]}}
	for _, g := range slot.groups {
		g.open++
	}
	slot.Release = func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		slot.leave()
	}
	return slot, evicted, nil
}

// Slot is the place of one connection.
type Slot struct {
	// Release must be called once, when the connection has closed.
	Release func()

	limit   *Limit // nil for another Admitter
	network netip.Prefix
	evict   func()
	groups  []*group // nil once the place is free
}

// SetStandby sets whether a new connection may evict this one.
func (s *Slot) SetStandby(standby bool) {
	if s.limit == nil {
		return
	}
	s.limit.mu.Lock()
	defer s.limit.mu.Unlock()
	for _, g := range s.groups {
		switch {
		case !standby:
			delete(g.standbys, s)
		case g.standbys == nil:
			g.standbys = map[*Slot]struct{}{s: {}}
		default:
			g.standbys[s] = struct{}{}
		}
	}
}

func (s *Slot) leave() {
	for _, g := range s.groups {
		delete(g.standbys, s)
		if g.open--; g.open == 0 {
			delete(s.limit.byNetwork, s.network)
		}
	}
	s.groups = nil
}
