package provision

import (
	"fmt"
	"reflect"
	"testing"

	"github.com/edgereel/edgereel/node/config"
)

func TestJoining_VoterInheritsArchive(t *testing.T) {
	plan := fivePlan()
	member := plan.config(plan.Nodes[0])
	member.Storage.Archive = config.Archive{Folder: "/mnt/archive", AfterHours: 48}
	self := config.Peer{Node: "c2", Region: "c", Mesh: "c2.example:7443", Public: "c2.example:7443"}
	for votes, want := range map[bool]config.Archive{true: member.Storage.Archive, false: {}} {
		cfg, err := Joining(member, member.Peers, self, votes)
		if err != nil || cfg.Storage.Archive != want {
			t.Errorf("voter %t: archive %+v, error %v; want %+v", votes, cfg.Storage.Archive, err, want)
		}
	}
}

func TestJoining_InheritsTrafficLimits(t *testing.T) {
	type limits = config.Traffic
	direct := limits{PlayerPerSecond: 20, AddressPerSecond: 1000, HTTPConnections: 9000}
	proxied := limits{TrustedProxies: []string{"10.0.0.0/24"}, PlayerPerSecond: 20, AddressPerSecond: 1000, FailedAuthPerSecond: 10, HTTPConnectionsPerAddress: 10}
	for name, c := range map[string]struct {
		member, want limits
		votes        bool
	}{
		"a voter":        {direct, direct, true},
		"an edge":        {direct, limits{PlayerPerSecond: 20, AddressPerSecond: 1000}, false},
		"behind a proxy": {proxied, limits{PlayerPerSecond: 20}, true},
	} {
		plan := fivePlan()
		member := plan.config(plan.Nodes[0])
		member.Traffic = c.member
		cfg, err := Joining(member, member.Peers, config.Peer{Node: "c2", Region: "c", Mesh: "c2.example:7443", Public: "c2.example:7443"}, c.votes)
		if err != nil || !reflect.DeepEqual(cfg.Traffic, c.want) {
			t.Errorf("%s: limits %+v, error %v; want %+v", name, cfg.Traffic, err, c.want)
		}
	}
}

func TestJoining_ALostDiskKeepsTheAddresses(t *testing.T) {
	type at = config.Addresses
	usual, everywhere := at{Public: "192.0.2.2:7443", Admin: "127.0.0.1:7444"}, at{Public: "0.0.0.0:7443", Admin: "0.0.0.0:9100"}
	for name, c := range map[string]struct {
		member, want at
		mesh         string
	}{
		"the defaults":       {at{Public: "192.0.2.1:7443", Admin: "127.0.0.1:7444"}, usual, "192.0.2.%d:7443"},
		"behind a NAT":       {everywhere, everywhere, "192.0.2.%d:7443"},
		"a private address":  {at{Public: "10.0.0.1:7443", Admin: "10.0.0.1:7444"}, at{Public: "0.0.0.0:7443", Admin: usual.Admin}, "192.0.2.%d:7443"},
		"a network for Raft": {at{Public: "192.0.2.1:7443", Mesh: "10.0.0.1:7000", Admin: "192.0.2.1:7444"}, at{Public: usual.Public, Mesh: "10.0.0.2:7000", Admin: "192.0.2.2:7444"}, "10.0.0.%d:7000"},
	} {
		plan := fivePlan()
		member := plan.config(plan.Nodes[0])
		member.Addresses = c.member
		for i := range member.Peers {
			member.Peers[i].Public, member.Peers[i].Mesh = fmt.Sprintf("192.0.2.%d:7443", i+1), fmt.Sprintf(c.mesh, i+1)
		}
		invited := member.Peers[1]
		invited.Mesh = invited.Public
		if cfg, err := Joining(member, nil, invited, true); err != nil || cfg.Addresses != c.want || cfg.Self() != member.Peers[1] {
			t.Errorf("%s: %+v listens on %+v, %v", name, cfg.Self(), cfg.Addresses, err)
		}
		added := config.Peer{Node: "new", Region: "c", Mesh: "192.0.2.9:7443", Public: "192.0.2.9:7443"}
		if cfg, err := Joining(member, nil, added, true); err != nil || cfg.Addresses != (at{Public: added.Public, Admin: usual.Admin}) {
			t.Errorf("%s: a new node listens on %+v, %v", name, cfg.Addresses, err)
		}
	}
}
