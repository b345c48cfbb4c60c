package signing

import (
	"crypto/ed25519"
	"fmt"
	"net/netip"
	"slices"
	"strings"
)

// Limits of one operator's policy.
const (
	MaxKeys     = 8
	MaxNetworks = 64
)

// Policy says what an operator's requests need besides a token. It is stored in the trust
// record. The zero value requires nothing.
type Policy struct {
	Revision uint64         `json:"revision"`
	Keys     []Key          `json:"keys,omitempty"`
	Required bool           `json:"required,omitempty"`
	Networks []netip.Prefix `json:"networks,omitempty"`
	// GrantCeilings holds, by currency and in minor units, the most that the stakes of unsigned
	// grants may add up to in 24 hours. It applies only if signatures are required.
	GrantCeilings map[string]int64 `json:"grant_ceilings,omitempty"`
	// ChangedAtMS holds the times of the operator's own recent changes, to limit their rate.
	ChangedAtMS []int64 `json:"changed_at_ms,omitempty"`
}

// Key is a registered public key.
type Key struct {
	ID        string            `json:"id"`
	Public    ed25519.PublicKey `json:"public"`
	AddedAtMS int64             `json:"added_at_ms"`
}

// Key returns the key with an ID, or nil.
func (p Policy) Key(id string) ed25519.PublicKey {
	if i := slices.IndexFunc(p.Keys, func(k Key) bool { return k.ID == id }); i >= 0 {
		return p.Keys[i].Public
	}
	return nil
}

// Allows reports whether the operator may call from an address. An unknown address is in
// no network.
func (p Policy) Allows(address netip.Addr) bool {
	address = address.Unmap().WithZone("")
	return len(p.Networks) == 0 || slices.ContainsFunc(p.Networks, func(n netip.Prefix) bool { return n.Contains(address) })
}

// ParseNetworks reads addresses and CIDR ranges, and returns them sorted. The single value
// "any" yields no networks.
func ParseNetworks(texts []string) (networks []netip.Prefix, _ error) {
	if len(texts) > MaxNetworks {
		return nil, fmt.Errorf("an operator can have at most %d networks: use wider ranges", MaxNetworks)
	}
	if slices.Equal(texts, []string{"any"}) {
		return nil, nil
	}
	for _, text := range texts {
		text = strings.TrimSpace(text)
		network, _ := netip.ParsePrefix(text) // an error leaves the prefix invalid
		if address, err := netip.ParseAddr(text); err == nil {
			network = netip.PrefixFrom(address, address.BitLen())
		}
		if network.Addr().Is4In6() {
			network = netip.PrefixFrom(network.Addr().Unmap(), network.Bits()-96)
		}
		if !network.IsValid() {
			return nil, fmt.Errorf("%.60q is not an IP address or a CIDR range such as 192.0.2.0/24", text)
		}
		networks = append(networks, network.Masked())
	}
	slices.SortFunc(networks, netip.Prefix.Compare)
	return slices.Compact(networks), nil
}
