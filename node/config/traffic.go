package config

import (
	"fmt"
	"net/netip"
	"time"
)

// Traffic protects the node from abuse and overload. Each node counts separately. A limit
// without a default is off unless it is set. See [Traffic limits](traffic.md) for recommended values.
type Traffic struct {
	// TrustedProxies lists the addresses or CIDR networks of HTTP proxies that append the
	// client's address to X-Forwarded-For. Never list a load balancer that passes TLS
	// through, because its clients could then choose their own address.
	TrustedProxies []string `koanf:"trusted_proxies" yaml:"trusted_proxies,flow,omitempty"`
	// PlayerPerSecond limits the calls of one player, OperatorPerSecond those of a brand
	// and all of its players, and AddressPerSecond those from one IPv4 address or IPv6 /64.
	PlayerPerSecond   float64 `koanf:"player_per_second" yaml:"player_per_second,omitempty"`
	OperatorPerSecond float64 `koanf:"operator_per_second" yaml:"operator_per_second,omitempty"`
	AddressPerSecond  float64 `koanf:"address_per_second" yaml:"address_per_second,omitempty"`
	// CostlyCallWeight is the number of calls that a journal search, replay, download or
	// push counts as in those three limits.
	CostlyCallWeight int `koanf:"costly_call_weight" yaml:"costly_call_weight,omitempty"`
	// ExpiredPerSecond limits the calls with the expired tokens of one player or holder.
	// They always have their own bucket, by default of the size set in the limits section.
	ExpiredPerSecond float64 `koanf:"expired_per_second" yaml:"expired_per_second,omitempty"`
	// FailedAuthPerSecond limits failed authentications from one address. Over the limit,
	// the node verifies only the tokens that it has accepted before.
	FailedAuthPerSecond float64 `koanf:"failed_auth_per_second" yaml:"failed_auth_per_second,omitempty"`
	// BurstSeconds is how many seconds of each rate in this section can be used at once.
	BurstSeconds float64 `koanf:"burst_seconds" yaml:"burst_seconds,omitempty"`
	// BlockAfterRefusals is the number of refusals per minute above which a player over its
	// rate, or an address that fails to authenticate, is blocked for BlockSeconds.
	BlockAfterRefusals int `koanf:"block_after_refusals" yaml:"block_after_refusals,omitempty"`
	BlockSeconds       int `koanf:"block_seconds" yaml:"block_seconds,omitempty"`
	// StreamConnections limits the connections that carry play streams, and
	// StreamConnectionsPerAddress those from one address other than a trusted proxy.
	// The second default is a quarter of the first limit, and at least 1,024.
	StreamConnections           int `koanf:"stream_connections" yaml:"stream_connections,omitempty"`
	StreamConnectionsPerAddress int `koanf:"stream_connections_per_address" yaml:"stream_connections_per_address,omitempty"`
	// HTTPConnections and HTTPConnectionsPerAddress do the same for HTTP/1.1, HTTP/2 and
	// HTTP/3 together. The second has no default if you set the first. An edge lowers the
	// defaults to what its memory holds.
	HTTPConnections           int `koanf:"http_connections" yaml:"http_connections,omitempty"`
	HTTPConnectionsPerAddress int `koanf:"http_connections_per_address" yaml:"http_connections_per_address,omitempty"`
	// CallsPerShard is the number of calls in flight from this node to one shard at which
	// the node refuses new rounds, new sessions and reads. The default is at least twice
	// limits.queue.
	CallsPerShard int `koanf:"calls_per_shard" yaml:"calls_per_shard,omitempty"`
	// MaxWaitMS is how long a new round, a new session or a read may wait in a shard's queue.
	MaxWaitMS int64 `koanf:"max_wait_ms" yaml:"max_wait_ms,omitempty"`
}

// WithDefaults fills in the unset keys; queue is limits.queue. Load does not call it, so that
// a file that is written back gains no keys.
func (t Traffic) WithDefaults(queue int) Traffic {
	orDefault(&t.CostlyCallWeight, 10)
	orDefault(&t.BurstSeconds, 2)
	orDefault(&t.BlockSeconds, 300)
	orDefault(&t.StreamConnections, 16384)
	orDefault(&t.StreamConnectionsPerAddress, max(t.StreamConnections/4, 1024))
	if t.HTTPConnections == 0 {
		t.HTTPConnections = 81920
		orDefault(&t.HTTPConnectionsPerAddress, 65536)
	}
	orDefault(&t.CallsPerShard, 2*max(queue, DefaultQueue))
	return t
}

// MaxWait returns MaxWaitMS as a duration.
func (t Traffic) MaxWait() time.Duration { return milliseconds(t.MaxWaitMS) }

// Proxies returns the networks in TrustedProxies, which must have been validated.
func (t Traffic) Proxies() []netip.Prefix {
	var networks []netip.Prefix
	for _, text := range t.TrustedProxies {
		networks = append(networks, proxyNetwork(text))
	}
	return networks
}

// proxyNetwork parses an address or a network. The result is invalid if text is neither.
func proxyNetwork(text string) netip.Prefix {
	if addr, err := netip.ParseAddr(text); err == nil {
		return netip.PrefixFrom(addr.Unmap(), addr.Unmap().BitLen())
	}
	network, _ := netip.ParsePrefix(text)
	return network
}

func (t Traffic) validate(v *checks) {
	for i, network := range t.Proxies() {
		key, text := fmt.Sprintf("traffic.trusted_proxies[%d]", i), t.TrustedProxies[i]
		v.want(network.IsValid(), key, "%q is not an IP address or a network such as 10.0.0.0/24", text)
		v.want(network.Bits() != 0, key, "%q lets every client choose its own address; list only your proxies", text)
	}
	inRange := func(key string, value float64) {
		v.want(value >= 0 && value <= 1e9, "traffic."+key, "is %v; use a number from 0 to 1000000000", value)
	}
	inRange("player_per_second", t.PlayerPerSecond)
	inRange("operator_per_second", t.OperatorPerSecond)
	inRange("address_per_second", t.AddressPerSecond)
	inRange("costly_call_weight", float64(t.CostlyCallWeight))
	inRange("expired_per_second", t.ExpiredPerSecond)
	inRange("failed_auth_per_second", t.FailedAuthPerSecond)
	inRange("burst_seconds", t.BurstSeconds)
	inRange("block_after_refusals", float64(t.BlockAfterRefusals))
	inRange("block_seconds", float64(t.BlockSeconds))
	inRange("stream_connections", float64(t.StreamConnections))
	inRange("stream_connections_per_address", float64(t.StreamConnectionsPerAddress))
	inRange("http_connections", float64(t.HTTPConnections))
	inRange("http_connections_per_address", float64(t.HTTPConnectionsPerAddress))
	inRange("calls_per_shard", float64(t.CallsPerShard))
	inRange("max_wait_ms", float64(t.MaxWaitMS))
}
