package provision

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strconv"

	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/seeds"
	"github.com/edgereel/edgereel/node/shards/placement"
	"github.com/edgereel/edgereel/transport"
)

// listenAt returns the default listen addresses for a node that is advertised at
// host:port.
func listenAt(address string) (config.Addresses, error) {
	host, port, err := net.SplitHostPort(address)
	number, _ := strconv.Atoi(port) // a parse error leaves 0, which is rejected below
	ip, isName := netip.ParseAddr(host)
	at := config.Addresses{Public: address, Admin: net.JoinHostPort(Loopback, strconv.Itoa(number+1))}
	if err != nil || host == "" || number == 0 || ip.IsUnspecified() {
		return at, fmt.Errorf("%q is not a host:port at which players and the other nodes can reach the node", address)
	}
	// A host name may resolve to an address that is not local, so listen on all
	// interfaces.
	if isName != nil && host != "localhost" {
		at.Public = "0.0.0.0:" + port
	}
	return at, nil
}

// Joining returns the configuration of a node that joins a running cluster. It copies
// the cluster-wide settings from an existing member. A voter also gets the member's
// journal archive settings. Without them it would download the entire journal to a
// disk that is sized only for recent records.
func Joining(member config.Config, alive []config.Peer, self config.Peer, votes bool) (config.Config, error) {
	addresses, err := listenAt(self.Public)
	if err != nil {
		return config.Config{}, err
	}
	if former, known := member.Peer(self.Node); known && former.Public == self.Public {
		if addresses = formerAddresses(&member, former, addresses); addresses.Mesh != "" {
			self.Mesh = former.Mesh
		}
	}
	cfg := config.Config{
		Version: config.Version, Cluster: member.Cluster, Node: self.Node, Region: self.Region, Roles: []config.Role{config.RoleEdge}, Data: "data", Addresses: addresses,
		Identity: config.Identity{CA: transport.CAFile, Cert: transport.CertFile, Key: transport.KeyFile},
		Shards:   slices.Clone(member.Shards), SlotsPerShard: member.SlotsPerShard, Registry: config.Registry{Voters: member.Registry.Voters, Join: votes},
		Operators: member.Operators, Approvals: member.Approvals, CORS: member.CORS, Limits: member.Limits, ReleaseChecks: member.ReleaseChecks, Raft: member.Raft,
	}
	cfg.Browser.GamesURL, cfg.Traffic = member.Browser.GamesURL, inheritedTraffic(member.Traffic, votes)
	if votes {
		cfg.Roles = append(cfg.Roles, config.RoleVoter)
		cfg.Backup = member.Backup
		cfg.Analytics = member.Analytics.Inherited()
		cfg.Storage.Archive, cfg.RestoredFrom = member.Storage.Archive, slices.Clone(member.RestoredFrom)
		cfg.Storage.LocalBytes, cfg.Storage.ScrubBytesPerSecond = member.Storage.LocalBytes, member.Storage.ScrubBytesPerSecond
	}
	founders := slices.Clone(cfg.Registry.Voters)
	for i := range cfg.Shards {
		cfg.Shards[i].Join = votes
		founders = append(founders, cfg.Shards[i].Voters...)
	}
	// Keep a peer that is not alive only if it is an initial voter, because the shard
	// list refers to it.
	stay := slices.DeleteFunc(slices.Clone(member.Peers), func(p config.Peer) bool { return !slices.Contains(founders, p.Node) })
	for _, p := range slices.Concat([]config.Peer{self}, alive, stay) {
		if _, listed := cfg.Peer(p.Node); listed {
			continue
		}
		if p.Node != self.Node && (p.Public == self.Public || p.Mesh == self.Mesh) {
			return cfg, fmt.Errorf("%s is the address of %s: use that name, or another port", self.Public, p.Node)
		}
		known, _ := member.Peer(p.Node)
		p.Browser, p.Area = known.Browser, placement.AreasOf(member.Peers)[p.Region]
		cfg.Peers = append(cfg.Peers, p)
	}
	complete := cfg
	return cfg, complete.Complete()
}

// inheritedTraffic returns the limits of a voter that are safe on another host.
func inheritedTraffic(t config.Traffic, votes bool) config.Traffic {
	if len(t.TrustedProxies) > 0 { // proxies belong to a site, and without them all clients would share one address
		t.TrustedProxies, t.AddressPerSecond, t.FailedAuthPerSecond = nil, 0, 0
		t.StreamConnectionsPerAddress, t.HTTPConnectionsPerAddress = 0, 0
	}
	if !votes { // an edge fits them to its own memory
		t.StreamConnections, t.HTTPConnections = 0, 0
	}
	return t
}

// formerAddresses returns where a node listened before it lost its disk. No other node stores that,
// so they follow the pattern of the member's addresses, as in a restore.
func formerAddresses(member *config.Config, former config.Peer, usual config.Addresses) config.Addresses {
	own, self, at := member.Addresses, member.Self(), usual
	memberUsual, _ := listenAt(self.Public) // the member runs, so its address is valid
	if own.Public != memberUsual.Public {
		at.Public = cmp.Or(listenLike(own.Public, self.Public, former.Public, anyHost), at.Public)
	}
	if own.Admin != memberUsual.Admin {
		at.Admin = cmp.Or(listenLike(own.Admin, self.Public, former.Public, Loopback), at.Admin)
	}
	if former.Mesh != former.Public {
		at.Mesh = listenLike(own.Mesh, self.Mesh, former.Mesh, anyHost)
	}
	// Nodes that share a host need different ports, and theirs may follow no pattern.
	ownHost, _ := splitAddress(self.Public)
	if host, _ := splitAddress(former.Public); host == ownHost {
		at.Public, at.Admin = ifSamePort(at.Public, usual.Public), ifSamePort(at.Admin, usual.Admin)
	}
	return at
}

// ifSamePort returns address if it has the port of fallback, and otherwise fallback.
func ifSamePort(address, fallback string) string {
	_, port := splitAddress(address)
	if _, usualPort := splitAddress(fallback); port != usualPort {
		return fallback
	}
	return address
}

// Keys holds a cluster's initial secrets. Authority is the CA key and may be nil.
type Keys struct {
	Ring      *seeds.Ring
	Tokens    *seeds.Tokens
	Directory *seeds.Directory
	Authority []byte
}

// FilesFor returns a node's key files by name, and sets cfg.Keys to refer to them. An
// edge gets only the keys to verify tokens and look up wallets.
func (k Keys) FilesFor(cfg *config.Config) (map[string][]byte, error) {
	cfg.Keys = config.Keys{Tokens: "tokens.json", Directory: "directory.json"}
	files := map[string][]byte{}
	var errs [3]error
	if cfg.HasRole(config.RoleVoter) {
		cfg.Keys.Seeds = "seeds.json"
		files[cfg.Keys.Seeds], errs[0] = k.Ring.Encode()
		if k.Authority != nil {
			cfg.Keys.Authority, files[transport.CAKeyFile] = transport.CAKeyFile, k.Authority
		}
	} else {
		k.Tokens = k.Tokens.Public()
		k.Directory, errs[0] = k.Directory.ForLookup()
	}
	files[cfg.Keys.Tokens], errs[1] = k.Tokens.Encode()
	files[cfg.Keys.Directory], errs[2] = k.Directory.Encode()
	return files, errors.Join(errs[:]...)
}
