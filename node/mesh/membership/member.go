package membership

import (
	"encoding/json"
	"fmt"
	"math/big"
	"net/netip"
	"slices"
	"time"
)

// State is a member's liveness as seen by this node.
type State string

const (
	StateAlive   State = "alive"
	StateSuspect State = "suspect"
	StateDead    State = "dead"
	StateLeft    State = "left"
)

// Status is the part of a node's gossiped metadata that changes at run time.
type Status struct {
	// Leads lists the shards that the node leads.
	Leads []uint32
	// Keeps lists the shards of which the node has a replica.
	Keeps []uint32
	// LoadPercent is the percentage of the node's capacity that is in use.
	LoadPercent uint32
	// Draining is true if the node is shutting down and accepts no new players.
	Draining bool
	// Short is true if the node is low on disk space and should not lead.
	Short bool
}

// Member is a snapshot of this node's information about a member.
type Member struct {
	Node, Region string
	Roles        []string
	State        State
	// Since is when the member entered the state alive, dead or left.
	Since time.Time
	// Mesh, Public and Admin are host:port.
	Mesh, Public, Admin string
	// IP is the address that the host in Mesh had when the member started.
	IP netip.Addr
	// Build is the version of the node's binary.
	Build string
	Status
	// RTT is the round-trip time of the last successful probe, or 0.
	RTT time.Duration
	// Self marks this node.
	Self bool
}

// Kind is the type of a membership change.
type Kind string

const (
	// Joined means that the member is alive, for the first time or again.
	Joined Kind = "joined"
	// Updated means that the member's metadata changed.
	Updated Kind = "updated"
	// Lost means that the member stopped responding.
	Lost Kind = "lost"
	// Left means that the member announced its shutdown and stopped.
	Left Kind = "left"
)

// Event describes a membership change, and the member's state after the change.
type Event struct {
	Kind   Kind
	Member Member
}

// metaVersion is the metadata version that this build writes. Readers accept newer
// versions and ignore unknown fields, because a rolling upgrade mixes builds and
// gossip is only a hint.
const metaVersion = 1

// maxMetaBytes is the gossip library's limit.
const maxMetaBytes = 512

// meta is the wire format of a node's gossiped metadata. It is compact so that it fits
// in maxMetaBytes.
type meta struct {
	Version  int      `json:"v"`
	Region   string   `json:"r"`
	Roles    []string `json:"o,omitempty"`
	Mesh     string   `json:"m"`
	Public   string   `json:"p"`
	Admin    string   `json:"a,omitempty"`
	Build    string   `json:"b,omitempty"`
	Leads    []uint32 `json:"s,omitempty"`
	Keeps    []uint32 `json:"k,omitempty"`
	Load     uint32   `json:"l,omitempty"`
	Draining bool     `json:"d,omitempty"`
	Short    bool     `json:"f,omitempty"`
	Leaving  bool     `json:"x,omitempty"`
	// WithholdsDraws is set if it fits, because v0.8.0 reads it.
	WithholdsDraws bool `json:"w,omitempty"`
	// LeadsBitmap and KeepsBitmap replace the lists if those do not fit.
	LeadsBitmap []byte `json:"sb,omitempty"`
	KeepsBitmap []byte `json:"kb,omitempty"`
}

func (m meta) encode() ([]byte, error) {
	m.Version = metaVersion
	b, err := json.Marshal(m)
	if len(b) > maxMetaBytes {
		m.LeadsBitmap, m.Leads = toBitmap(m.Leads)
		m.KeepsBitmap, m.Keeps = toBitmap(m.Keeps)
		b, err = json.Marshal(m)
	}
	if len(b) > maxMetaBytes { // without it, other nodes only withhold more
		m.WithholdsDraws = false
		b, err = json.Marshal(m)
	}
	if err != nil {
		return nil, fmt.Errorf("encode metadata: %w", err)
	}
	if len(b) > maxMetaBytes {
		return nil, fmt.Errorf("metadata has %d bytes, at most %d can be gossiped", len(b), maxMetaBytes)
	}
	return b, nil
}

func decodeMeta(b []byte) (meta, error) {
	var m meta
	if err := json.Unmarshal(b, &m); err != nil {
		return meta{}, fmt.Errorf("decode metadata: %w", err)
	}
	m.Leads, m.LeadsBitmap = append(fromBitmap(m.LeadsBitmap), m.Leads...), nil
	m.Keeps, m.KeepsBitmap = append(fromBitmap(m.KeepsBitmap), m.Keeps...), nil
	return m, nil
}

// toBitmap returns a bitmap of the IDs up to 256, and a list of the larger ones.
func toBitmap(ids []uint32) (bitmap []byte, larger []uint32) {
	var bits big.Int
	for _, id := range ids {
		if id <= 256 {
			bits.SetBit(&bits, int(id), 1)
		} else {
			larger = append(larger, id)
		}
	}
	return bits.Bytes(), larger
}

func fromBitmap(bitmap []byte) (ids []uint32) {
	bits := new(big.Int).SetBytes(bitmap)
	for id := range bits.BitLen() {
		if bits.Bit(id) == 1 {
			ids = append(ids, uint32(id))
		}
	}
	return ids
}

func (m meta) fill(member *Member) {
	member.Region, member.Roles = m.Region, m.Roles
	member.Mesh, member.Public, member.Admin = m.Mesh, m.Public, m.Admin
	member.Build = m.Build
	member.Status = Status{Leads: m.Leads, Keeps: m.Keeps, LoadPercent: m.Load, Draining: m.Draining, Short: m.Short}
}

func (m Member) clone() Member {
	m.Roles = slices.Clone(m.Roles)
	m.Leads, m.Keeps = slices.Clone(m.Leads), slices.Clone(m.Keeps)
	return m
}
