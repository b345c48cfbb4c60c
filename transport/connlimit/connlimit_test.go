package connlimit

import (
	"errors"
	"net"
	"net/netip"
	"testing"
)

func TestLimit_OnlyAStandbyIsEvicted(t *testing.T) {
	l := New(Streams, func(Error) {})
	l.Configure(Config{Total: 3, PerNetwork: 2, NetworkOf: func(peer net.Addr) (netip.Prefix, bool) {
		return netip.PrefixFrom(peer.(*net.UDPAddr).AddrPort().Addr(), 32), false
	}})
	slots, evicted := map[string]*Slot{}, ""
	// A connection's network is the first letter of its name.
	open := func(name string, want error, wantEvicted string) {
		t.Helper()
		peer := &net.UDPAddr{IP: net.IP{192, 0, 2, name[0]}}
		if evicted = ""; !errors.Is(l.Check(peer), want) || evicted != "" {
			t.Fatalf("the check of %s did not return %v, or evicted %q", name, want, evicted)
		}
		slot, err := Reserve(l, peer, func() { evicted = name })
		if !errors.Is(err, want) || evicted != wantEvicted {
			t.Fatalf("%s: got %v and evicted %q, want %v and %q", name, err, evicted, want, wantEvicted)
		}
		if err == nil {
			slots[name] = slot
		}
	}
	open("a1", nil, "")
	open("a2", nil, "")
	slots["a1"].SetStandby(true)
	open("b1", nil, "")
	slots["b1"].SetStandby(true)
	open("a3", nil, "a1")
	slots["a1"].SetStandby(true) // too late
	open("a4", StreamsPerAddress, "")
	open("c1", nil, "b1")
	slots["c1"].SetStandby(true)
	slots["c1"].SetStandby(false)
	open("d1", Streams, "")
	for _, slot := range slots {
		slot.Release()
	}
	if l.all.open != 0 || len(l.all.standbys)+len(l.byNetwork) != 0 {
		t.Errorf("left over: %+v and %v", l.all, l.byNetwork)
	}
}
