package config

import (
	"slices"
	"time"
)

// Version is the newest form of the file this build reads.
const Version = 1

// Role is what a node does for the cluster.
type Role string

const (
	// RoleEdge serves players and operators: gateway, sessions, catalogue.
	RoleEdge Role = "edge"
	// RoleVoter keeps wallet shards, votes in them and runs the games of the
	// shards it leads.
	RoleVoter Role = "voter"
)

// Config describes one node.
//
// Load makes its paths absolute.
type Config struct {
	// Version is the form of the file: 1.
	Version int `koanf:"version" yaml:"version"`
	// Cluster is the id that the certificates of all nodes carry.
	Cluster string `koanf:"cluster" yaml:"cluster"`
	// Node is the name of this node, its own in the whole cluster.
	Node string `koanf:"node" yaml:"node"`
	// Region is where it runs.
	Region string `koanf:"region" yaml:"region"`
	// Roles are edge, voter, or both. Every node serves players and operators; a voter also
	// keeps wallets and runs games.
	Roles []Role `koanf:"roles" yaml:"roles,flow"`
	// Data is the folder of everything durable; the node creates it.
	Data      string     `koanf:"data" yaml:"data"`
	Storage   Storage    `koanf:"storage" yaml:"storage,omitempty"`
	Addresses Addresses  `koanf:"addresses" yaml:"addresses"`
	Identity  Identity   `koanf:"identity" yaml:"identity"`
	Keys      Keys       `koanf:"keys" yaml:"keys"`
	Peers     []Peer     `koanf:"peers" yaml:"peers"`
	Shards    []Shard    `koanf:"shards" yaml:"shards"`
	Registry  Registry   `koanf:"registry" yaml:"registry,omitempty"`
	Operators []Operator `koanf:"operators" yaml:"operators"`
	Browser   Browser    `koanf:"browser" yaml:"browser,omitempty"`
	CORS      CORS       `koanf:"cors" yaml:"cors,omitempty"`
	Limits    Limits     `koanf:"limits" yaml:"limits,omitempty"`
	Raft      Raft       `koanf:"raft" yaml:"raft,omitempty"`
	Telemetry Telemetry  `koanf:"telemetry" yaml:"telemetry,omitempty"`
	Emulation Emulation  `koanf:"emulation" yaml:"emulation,omitempty"`
	Faults    Faults     `koanf:"faults" yaml:"faults,omitempty"`
}

// The kinds of log a new data folder can get.
const (
	LogSegments = "segments"
	LogBolt     = "bolt"
)

// DefaultLog is the kind a new data folder gets when none is named.
const DefaultLog = LogSegments

// Storage says how the data folder is laid out.
type Storage struct {
	// Log is where the Raft logs lie: segments, in preallocated files of their
	// own, or bolt, in the node file. A folder that exists keeps the kind it was
	// made with, so a node changes its kind by rejoining with a new folder.
	Log string `koanf:"log" yaml:"log,omitempty"`
	// Archive takes old segments of the journals; without it they stay in the data folder.
	Archive Archive `koanf:"archive" yaml:"archive,omitempty"`
}

// Archive says where old segments of the journals go. The node reads them there, so the
// folder must stay: look-ups, statements and audits reach back for ever.
type Archive struct {
	// Folder must exist, on a disk or below the mount point of a target. Nodes may share one: a
	// new node then fetches only what is not there, and the target has the only copy.
	Folder string `koanf:"folder" yaml:"folder,omitempty"`
	// AfterHours is how old a segment's last operation is when it goes.
	AfterHours float64 `koanf:"after_hours" yaml:"after_hours,omitempty"`
}

// After is AfterHours.
func (a Archive) After() time.Duration { return time.Duration(a.AfterHours * float64(time.Hour)) }

// Addresses are what the node listens on, each host:port.
type Addresses struct {
	// Public serves players and operators: UDP for HTTP/3, TCP for HTTP/2.
	Public string `koanf:"public" yaml:"public"`
	// Mesh serves other nodes on UDP. Empty means the public address, which
	// then serves both, told apart by ALPN.
	Mesh string `koanf:"mesh" yaml:"mesh,omitempty"`
	// Admin serves metrics and health on TCP, without authentication: keep it
	// on a private address.
	Admin string `koanf:"admin" yaml:"admin"`
}

// Identity names the files that prove who this node is.
type Identity struct {
	// CA is the file of the authorities that this node trusts.
	CA string `koanf:"ca" yaml:"ca"`
	// Cert is the file of this node's certificate, Key that of its private key.
	Cert string `koanf:"cert" yaml:"cert"`
	Key  string `koanf:"key" yaml:"key"`
}

// Keys names the files of the secrets that all nodes of a cluster share. An edge that
// votes in no shard needs only Tokens.
type Keys struct {
	// Seeds seals the seeds of game sessions.
	Seeds string `koanf:"seeds" yaml:"seeds,omitempty"`
	// Tokens signs and verifies the tokens of operators and players.
	Tokens string `koanf:"tokens" yaml:"tokens"`
	// Directory hides which player a wallet belongs to. No other file finds those wallets, so
	// a data folder refuses one.
	Directory string `koanf:"directory" yaml:"directory,omitempty"`
	// Authority is the private key of an authority in identity.ca. Voters that have it
	// renew certificates and let hosts join.
	Authority string `koanf:"authority" yaml:"authority,omitempty"`
}

// Peer is one node as the others reach it.
type Peer struct {
	// Node and Region are its own keys of these names.
	Node   string `koanf:"node" yaml:"node"`
	Region string `koanf:"region" yaml:"region"`
	// Mesh is where other nodes reach it, Public where players do, each host:port.
	Mesh   string `koanf:"mesh" yaml:"mesh"`
	Public string `koanf:"public" yaml:"public"`
	// Browser is where browsers reach its browser.address, like `https://eu.play.example`.
	Browser string `koanf:"browser" yaml:"browser,omitempty"`
}

// Shard is one of at most 256 wallet shards. Their ids are fixed when the cluster is
// founded, and must be the same on every node. A data folder refuses other ids than it
// first started with.
type Shard struct {
	// ID is its number, from 1.
	ID uint32 `koanf:"id" yaml:"id"`
	// Home is the region its leader prefers.
	Home string `koanf:"home" yaml:"home"`
	// Voters are the nodes that found it, 3 or 5 in production. Change who votes with
	// `edgereel cluster invite`: new nodes that are named here would found an empty shard.
	Voters []string `koanf:"voters" yaml:"voters,flow"`
	// Join gives this node a replica of a shard that was founded without it, or
	// with a disk that it lost: it begins empty and waits until the shard's
	// leader adds it. Where there is a log already it changes nothing.
	Join bool `koanf:"join" yaml:"join,omitempty"`
}

// Registry says who keeps the registry of studios and releases.
type Registry struct {
	// Voters keep it, 3 or 5 in production; the voters of the first shard where
	// none are named. Like those of a shard they are founded once: later changes
	// of this key change nothing.
	Voters []string `koanf:"voters" yaml:"voters,flow,omitempty"`
	// Join gives this node an empty replica of the registry, as it does for a shard.
	Join bool `koanf:"join" yaml:"join,omitempty"`
}

// Operator is the profile a brand is founded with. Later changes are entries
// of the shards, not of this file.
type Operator struct {
	// ID is the brand's, as its tokens name it.
	ID string `koanf:"id" yaml:"id"`
	// Jurisdiction stands in each of the brand's records.
	Jurisdiction string `koanf:"jurisdiction" yaml:"jurisdiction"`
	// MinCycleMS is the shortest time between two rounds of one wallet. A player has a
	// wallet for each currency: where a rule counts by player, open one in one currency alone.
	MinCycleMS int64 `koanf:"min_cycle_ms" yaml:"min_cycle_ms"`
	// SecondApprover asks for a second person on withdrawals and reversals.
	SecondApprover bool `koanf:"second_approver" yaml:"second_approver"`
}

// CORS says which web pages may call this node from a browser.
type CORS struct {
	// AllowedOrigins are where such pages come from, like `https://play.example`. One star
	// stands for any text, as in `https://*.play.example`; alone it is every page.
	// Browsers bring no cookies along: a page can do what its script has a token for.
	AllowedOrigins []string `koanf:"allowed_origins" yaml:"allowed_origins,flow,omitempty"`
}

// Limits bound what one caller and all callers together may ask for. 0 stands
// for the default.
type Limits struct {
	// MaxBodyBytes bounds a request. A greater value does not take a call past 64 KiB.
	MaxBodyBytes int64 `koanf:"max_body_bytes" yaml:"max_body_bytes,omitempty"`
	// MaxStakeMinor bounds a stake in minor units of whatever currency, Stakes where
	// a currency, or a brand's players in it, have a limit of their own.
	MaxStakeMinor int64         `koanf:"max_stake_minor" yaml:"max_stake_minor,omitempty"`
	Stakes        *[]StakeLimit `koanf:"stakes" yaml:"stakes,omitempty"`
	// RatePerSecond and Burst hold at each node for each player and each operator, over all
	// their tokens. The default burst is twice the rate.
	RatePerSecond float64 `koanf:"rate_per_second" yaml:"rate_per_second,omitempty"`
	Burst         int     `koanf:"burst" yaml:"burst,omitempty"`
	// Queue bounds the operations waiting in a shard; past it a call is
	// refused at once.
	Queue int `koanf:"queue" yaml:"queue,omitempty"`
	// MaxBlobBytes bounds one stored document of a release, MaxUploads how many
	// uploads may be unfinished and MaxUploadBytes how much they may announce
	// together.
	MaxBlobBytes   int64 `koanf:"max_blob_bytes" yaml:"max_blob_bytes,omitempty"`
	MaxUploads     int   `koanf:"max_uploads" yaml:"max_uploads,omitempty"`
	MaxUploadBytes int64 `koanf:"max_upload_bytes" yaml:"max_upload_bytes,omitempty"`
	// FloorRTP is the least theoretical return of any mode that a release may
	// have, a decimal like "0.85"; empty is none.
	FloorRTP string `koanf:"floor_rtp" yaml:"floor_rtp,omitempty"`
	// RTPMargin is how much less than declared a release may return without its
	// check finding out, a decimal; empty is half a point, "0.005". A check of a
	// game that cannot be counted takes longer by the square of it.
	RTPMargin string `koanf:"rtp_margin" yaml:"rtp_margin,omitempty"`
}

// StakeLimits are Stakes, none where they are left out. Limits hold them by a pointer so
// that programs can compare Limits.
func (l Limits) StakeLimits() []StakeLimit {
	if l.Stakes == nil {
		return nil
	}
	return *l.Stakes
}

// StakeLimit is the greatest stake in one currency. Without an operator it holds for all
// that have none of their own.
type StakeLimit struct {
	// Currency is an ISO 4217 code, Operator a brand's id.
	Currency string `koanf:"currency" yaml:"currency"`
	Operator string `koanf:"operator" yaml:"operator,omitempty"`
	// MaxStakeMinor is in the minor units of the currency.
	MaxStakeMinor int64 `koanf:"max_stake_minor" yaml:"max_stake_minor"`
}

// Raft tunes the shards. 0 stands for the default; the times of heartbeats,
// elections and leases then follow the measured round trips between the voters.
// Election, lease and commit time follow a configured heartbeat.
type Raft struct {
	// HeartbeatMS, ElectionMS, LeaseMS and CommitMS are Raft's times. Leave them out
	// unless a measurement asks for them.
	HeartbeatMS int64 `koanf:"heartbeat_ms" yaml:"heartbeat_ms,omitempty"`
	ElectionMS  int64 `koanf:"election_ms" yaml:"election_ms,omitempty"`
	LeaseMS     int64 `koanf:"lease_ms" yaml:"lease_ms,omitempty"`
	CommitMS    int64 `koanf:"commit_ms" yaml:"commit_ms,omitempty"`
	// SnapshotEntries is how many entries make a snapshot worthwhile, checked
	// every SnapshotCheckMS; at most TrailingEntries stay in the log after one, fewer where
	// they exceed 64 MiB. A shard also takes one after 16,384 entries or 64 MiB, unless its
	// state is four times their size.
	SnapshotEntries uint64 `koanf:"snapshot_entries" yaml:"snapshot_entries,omitempty"`
	SnapshotCheckMS int64  `koanf:"snapshot_check_ms" yaml:"snapshot_check_ms,omitempty"`
	TrailingEntries uint64 `koanf:"trailing_entries" yaml:"trailing_entries,omitempty"`
}

// Telemetry says what the node tells about itself.
type Telemetry struct {
	// LogLevel is debug, info, warn or error; empty is info.
	LogLevel string `koanf:"log_level" yaml:"log_level,omitempty"`
	// OTLPEndpoint is the URL traces are sent to; empty sends nothing.
	OTLPEndpoint string `koanf:"otlp_endpoint" yaml:"otlp_endpoint,omitempty"`
	// TraceRatio is the share of traces that are recorded, above 0 to 1; 0 is
	// all where there is an endpoint. No endpoint records nothing.
	TraceRatio float64 `koanf:"trace_ratio" yaml:"trace_ratio,omitempty"`
}

// Defaults of Limits, Raft and Archive.
//
// Raft's heartbeat, election and lease have none here: they follow the round
// trips that voters measure.
const (
	DefaultMaxBodyBytes    = 64 << 10
	DefaultMaxStakeMinor   = 1_000_000
	DefaultRatePerSecond   = 1000
	DefaultQueue           = 4096
	DefaultMaxBlobBytes    = 1 << 30
	DefaultMaxUploads      = 32
	DefaultMaxUploadBytes  = 4 << 30
	DefaultSnapshotEntries = 65_536
	DefaultSnapshotCheckMS = 30_000
	DefaultTrailingEntries = 10_240
	DefaultArchiveHours    = 720
	// minHeartbeatMS keeps timers above what a loaded scheduler can honour.
	minHeartbeatMS = 50
)

// setDefaults fills what the file left at 0. Election, lease and commit time
// follow the heartbeat, so that one key tunes all four.
func (c *Config) setDefaults() {
	orDefault(&c.Addresses.Mesh, c.Addresses.Public)
	orDefault(&c.Storage.Log, DefaultLog)
	if c.Storage.Archive.Folder != "" {
		orDefault(&c.Storage.Archive.AfterHours, DefaultArchiveHours)
	}
	orDefault(&c.Telemetry.LogLevel, "info")
	if c.Telemetry.OTLPEndpoint != "" {
		orDefault(&c.Telemetry.TraceRatio, 1)
	}
	orDefault(&c.Limits.MaxBodyBytes, DefaultMaxBodyBytes)
	orDefault(&c.Limits.MaxStakeMinor, DefaultMaxStakeMinor)
	orDefault(&c.Limits.RatePerSecond, DefaultRatePerSecond)
	orDefault(&c.Limits.Burst, int(min(max(2*c.Limits.RatePerSecond, 1), 1<<20)))
	orDefault(&c.Limits.Queue, DefaultQueue)
	orDefault(&c.Limits.MaxBlobBytes, DefaultMaxBlobBytes)
	orDefault(&c.Limits.MaxUploads, DefaultMaxUploads)
	orDefault(&c.Limits.MaxUploadBytes, DefaultMaxUploadBytes)
	if len(c.Registry.Voters) == 0 && len(c.Shards) > 0 {
		c.Registry.Voters = c.Shards[0].Voters
	}
	orDefault(&c.Raft.ElectionMS, c.Raft.HeartbeatMS)
	orDefault(&c.Raft.LeaseMS, c.Raft.HeartbeatMS)
	orDefault(&c.Raft.CommitMS, c.Raft.HeartbeatMS/3)
	orDefault(&c.Raft.SnapshotEntries, DefaultSnapshotEntries)
	orDefault(&c.Raft.SnapshotCheckMS, DefaultSnapshotCheckMS)
	orDefault(&c.Raft.TrailingEntries, DefaultTrailingEntries)
}

func orDefault[T comparable](field *T, value T) {
	var zero T
	if *field == zero {
		*field = value
	}
}

// HasRole reports whether the node has the role.
func (c Config) HasRole(role Role) bool { return slices.Contains(c.Roles, role) }

// SharesPort reports whether one UDP socket serves mesh and public.
func (c Config) SharesPort() bool { return c.Addresses.Mesh == c.Addresses.Public }

// Self is this node's own entry of the address book.
func (c Config) Self() Peer {
	p, _ := c.Peer(c.Node)
	return p
}

// Peer looks a node up in the address book.
func (c Config) Peer(node string) (Peer, bool) {
	i := slices.IndexFunc(c.Peers, func(p Peer) bool { return p.Node == node })
	if i < 0 {
		return Peer{}, false
	}
	return c.Peers[i], true
}

// Votes lists the shards this node votes in, or is to vote in, in the order of
// the file.
func (c Config) Votes() []Shard {
	var shards []Shard
	for _, s := range c.Shards {
		if s.Join || slices.Contains(s.Voters, c.Node) {
			shards = append(shards, s)
		}
	}
	return shards
}

// Heartbeat is how long a follower waits for its leader; 0 is measured.
func (r Raft) Heartbeat() time.Duration { return milliseconds(r.HeartbeatMS) }

// Election is how long a candidate waits for votes.
func (r Raft) Election() time.Duration { return milliseconds(r.ElectionMS) }

// Lease is how long a leader goes on without hearing a majority.
func (r Raft) Lease() time.Duration { return milliseconds(r.LeaseMS) }

// Commit is the pause after which followers hear of a commit anyway.
func (r Raft) Commit() time.Duration { return milliseconds(r.CommitMS) }

// SnapshotCheck is the time between two looks at the log's length.
func (r Raft) SnapshotCheck() time.Duration { return milliseconds(r.SnapshotCheckMS) }

// MinCycle is the shortest time between two rounds of one wallet.
func (o Operator) MinCycle() time.Duration { return milliseconds(o.MinCycleMS) }

func milliseconds(n int64) time.Duration { return time.Duration(n) * time.Millisecond }
