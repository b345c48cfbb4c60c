package peers

import (
	"context"
	"errors"
	"net/netip"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/mesh/membership"
)

func TestAdvertised(t *testing.T) {
	hosts := map[string][]netip.Addr{
		"eu1.example": {netip.MustParseAddr("127.0.1.1"), netip.MustParseAddr("::ffff:10.0.1.10")},
		"own":         {netip.MustParseAddr("127.0.1.1")},
		"localhost":   {netip.MustParseAddr("127.0.0.1")},
	}
	lookup := func(_ context.Context, host string) ([]netip.Addr, error) {
		if hosts[host] == nil {
			return nil, errors.New("no such host")
		}
		return hosts[host], nil
	}
	for mesh, want := range map[string]string{
		"10.0.1.10:7443": "10.0.1.10:7443", "[2001:db8::1]:7443": "[2001:db8::1]:7443", "eu1.example:7443": "10.0.1.10:7443", "localhost:7443": "127.0.0.1:7443",
		"own:7443": "/etc/hosts", "none:7443": "[100::140b:edbf:9c3f:6d56]:7443",
	} {
		got, err := AdvertisedAddress(t.Context(), mesh, lookup)
		if got != want && (err == nil || !strings.Contains(err.Error(), want)) {
			t.Errorf("%s: %q, %v; want %s", mesh, got, err, want)
		}
	}
}

// A node that came back elsewhere is dialed there, whatever the address book says.
func TestMeshAddress(t *testing.T) {
	moved := func(state membership.State) membership.Member {
		return membership.Member{Node: "b", State: state, Mesh: "10.0.0.2:7400"}
	}
	book := config.Peer{Node: "b", Mesh: "10.0.0.1:7400"}
	for name, c := range map[string]struct {
		seen   membership.Member
		listed config.Peer
		want   string
	}{
		"alive elsewhere":      {moved(membership.StateAlive), book, "10.0.0.2:7400"},
		"dead elsewhere":       {moved(membership.StateDead), book, "10.0.0.1:7400"},
		"never seen":           {membership.Member{}, book, "10.0.0.1:7400"},
		"in no book, not seen": {membership.Member{}, config.Peer{}, ""},
		"in no book, dead":     {moved(membership.StateDead), config.Peer{}, "10.0.0.2:7400"},
	} {
		if at := MeshAddress(c.seen, c.listed); at != c.want {
			t.Errorf("%s: %q, want %q", name, at, c.want)
		}
	}
}
