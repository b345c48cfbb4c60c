package config

import (
	"cmp"
	"slices"
	"time"
)

// Version is the newest file format version that this build reads.
const Version = 1

// Role is what a node does for the cluster.
type Role string

const (
	// RoleEdge serves players and operators: gateway, sessions, catalogue.
	RoleEdge Role = "edge"
	// RoleVoter stores replicas of wallet shards, votes in their Raft groups and runs
	// the games of the shards that it leads.
	RoleVoter Role = "voter"
)

// Config describes one node.
//
// Load makes its paths absolute.
type Config struct {
	// Version is the version of the file format. It must be 1.
	Version int `koanf:"version" yaml:"version"`
	// Cluster is the cluster ID, which appears in every node's certificate.
	Cluster string `koanf:"cluster" yaml:"cluster"`
	// Node is the name of this node. It must be unique in the cluster.
	Node string `koanf:"node" yaml:"node"`
	// Region is the region in which this node runs.
	Region string `koanf:"region" yaml:"region"`
	// Roles are edge, voter, or both. Every node serves players and operators; a voter
	// also stores wallets and runs games.
	Roles []Role `koanf:"roles" yaml:"roles,flow"`
	// Data is the directory for all durable state. The node creates it.
	Data      string    `koanf:"data" yaml:"data"`
	Storage   Storage   `koanf:"storage" yaml:"storage,omitempty"`
	Backup    Backup    `koanf:"backup" yaml:"backup,omitempty"`
	Analytics Analytics `koanf:"analytics" yaml:"analytics,omitempty"`
	// SeamlessWallets lists the wallet servers of the operators that keep their players' balances.
	// Every voter needs the same list, and a reload applies it.
	SeamlessWallets []SeamlessWallet `koanf:"seamless_wallets" yaml:"seamless_wallets,omitempty"`
	Addresses       Addresses        `koanf:"addresses" yaml:"addresses"`
	Identity        Identity         `koanf:"identity" yaml:"identity"`
	Keys            Keys             `koanf:"keys" yaml:"keys"`
	Peers           []Peer           `koanf:"peers" yaml:"peers"`
	Shards          []Shard          `koanf:"shards" yaml:"shards"`
	Registry        Registry         `koanf:"registry" yaml:"registry,omitempty"`
	Operators       []Operator       `koanf:"operators" yaml:"operators"`
	Browser         Browser          `koanf:"browser" yaml:"browser,omitempty"`
	CORS            CORS             `koanf:"cors" yaml:"cors,omitempty"`
	Limits          Limits           `koanf:"limits" yaml:"limits,omitempty"`

	ReleaseChecks ReleaseChecks `koanf:"checks" yaml:"checks,omitempty"`

	Traffic   Traffic   `koanf:"traffic" yaml:"traffic,omitempty"`
	Raft      Raft      `koanf:"raft" yaml:"raft,omitempty"`
	Telemetry Telemetry `koanf:"telemetry" yaml:"telemetry,omitempty"`
	Emulation Emulation `koanf:"emulation" yaml:"emulation,omitempty"`
	Faults    Faults    `koanf:"faults" yaml:"faults,omitempty"`

	RestoredFrom []Predecessor `koanf:"restored_from" yaml:"restored_from,omitempty"`

	// SlotsPerShard is how many of the 256 slots each initial shard uses for wallets. The
	// rest stay free for shards that are added later, and 0 leaves none free. It is fixed
	// when the cluster is created and must be the same on every node.
	SlotsPerShard int `koanf:"slots_per_shard" yaml:"slots_per_shard,omitempty"`

	// Approvals is `by-token`, which `cluster init` writes by default, or `by-name`. With
	// `by-token`, dual approval needs the tokens of two different people. A voter that starts
	// with it switches the whole cluster permanently, and `by-name` does not switch it back.
	// A cluster that has neither accepts names, and must choose when it activates an upgrade.
	Approvals string `koanf:"approvals" yaml:"approvals,omitempty"`
}

// The values of Config.Approvals.
const (
	ApprovalsByName  = "by-name"
	ApprovalsByToken = "by-token"
)

// The Raft log backends available for a new data directory.
const (
	LogSegments = "segments"
	LogBolt     = "bolt"
)

// DefaultLog is the backend of a new data directory if storage.log is not set.
const DefaultLog = LogSegments

// Storage configures the layout of the data directory.
type Storage struct {
	// Log selects how Raft logs are stored: `segments` uses preallocated files, and
	// `bolt` uses node.db. An existing data directory keeps the backend that it was
	// created with. To switch, rejoin the node with a new directory.
	Log string `koanf:"log" yaml:"log,omitempty"`
	// Archive moves old journal segments out of the data directory. By default they
	// stay there.
	Archive Archive `koanf:"archive" yaml:"archive,omitempty"`
	// LocalBytes limits the total size of this node's journals. Above it, the oldest history
	// is archived before `archive.after_hours`. Nothing is deleted while the archive fails, so
	// the journals can then exceed the limit. A value of 0 means no limit.
	LocalBytes int64 `koanf:"local_bytes" yaml:"local_bytes,omitempty"`
	// ScrubBytesPerSecond is the rate at which the node checks old history for corruption,
	// in uncompressed bytes. All shards share it, for both the disk and the archive. A value
	// of 0 selects 8 MiB.
	ScrubBytesPerSecond int64 `koanf:"scrub_bytes_per_second" yaml:"scrub_bytes_per_second,omitempty"`
}

// ScrubRate returns ScrubBytesPerSecond or its default.
func (s Storage) ScrubRate() int64 { return cmp.Or(s.ScrubBytesPerSecond, defaultScrubBytesPerSecond) }

const defaultScrubBytesPerSecond = 8 << 20

// Archive configures where old journal segments are moved. The archive must remain
// available, because the node reads it for lookups, statements and audits of any age.
type Archive struct {
	// Target receives the segments, compressed and encrypted with a key that only the
	// voters have. If the voters share a target, it holds the only copy of each
	// segment, and a new voter does not download those segments.
	Target Target `koanf:"target" yaml:"target,omitempty"`
	// Folder is an existing directory that receives the segments unencrypted. Voters can
	// share it too. If `target` is also set, the directory is only read.
	Folder string `koanf:"folder" yaml:"folder,omitempty"`
	// AfterHours is the age at which a segment is archived, measured from its last
	// operation. The segments of a pack wait for the newest of them.
	AfterHours float64 `koanf:"after_hours" yaml:"after_hours,omitempty"`
}

// Enabled reports whether segments are archived.
func (a Archive) Enabled() bool { return a.Folder != "" || a.Target.URL != "" }

// After returns AfterHours as a duration.
func (a Archive) After() time.Duration { return time.Duration(a.AfterHours * float64(time.Hour)) }

// Addresses are the node's listen addresses, each in the form host:port.
type Addresses struct {
	// Public serves players and operators: UDP for HTTP/3, TCP for HTTP/2.
	Public string `koanf:"public" yaml:"public"`
	// Mesh serves other nodes over UDP. If it is empty, the public address serves both
	// kinds of traffic, and ALPN distinguishes them.
	Mesh string `koanf:"mesh" yaml:"mesh,omitempty"`
	// Admin serves metrics and health on TCP, without authentication: keep it
	// on a private address.
	Admin string `koanf:"admin" yaml:"admin"`
}

// Identity names the files of this node's TLS identity.
type Identity struct {
	// CA is the path of the bundle of CAs that this node trusts.
	CA string `koanf:"ca" yaml:"ca"`
	// Cert is the path of this node's certificate, and Key is the path of its private
	// key.
	Cert string `koanf:"cert" yaml:"cert"`
	Key  string `koanf:"key" yaml:"key"`
}

// Keys names the files of the secrets that all nodes of a cluster share. An edge that
// votes in no shard needs only Tokens.
type Keys struct {
	// Seeds holds the keys that encrypt the seeds of game sessions.
	Seeds string `koanf:"seeds" yaml:"seeds,omitempty"`
	// Tokens holds the keys that sign and verify operator and player tokens.
	Tokens string `koanf:"tokens" yaml:"tokens"`
	// Directory holds the keys that find a player's wallets and encrypt player IDs.
	// Different keys would not find the existing wallets, so a node with existing data
	// refuses to start with them.
	Directory string `koanf:"directory" yaml:"directory,omitempty"`
	// Authority holds the private key of a CA in identity.ca. Voters that have this
	// key renew certificates and admit new hosts.
	Authority string `koanf:"authority" yaml:"authority,omitempty"`
}

// Peer describes how to reach one node of the cluster.
type Peer struct {
	// Node and Region must match the values in that node's own configuration.
	Node   string `koanf:"node" yaml:"node"`
	Region string `koanf:"region" yaml:"region"`
	// Mesh is the host:port that other nodes connect to, and Public is the one that
	// players connect to.
	Mesh   string `koanf:"mesh" yaml:"mesh"`
	Public string `koanf:"public" yaml:"public"`
	// Browser is the public URL of that node's browser.address, such as
	// `https://eu.play.example`.
	Browser string `koanf:"browser" yaml:"browser,omitempty"`
	// Area is the area of that node's region when the cluster was founded, if it had any.
	// `edgereel cluster rebalance --area` adds areas without changing this key.
	Area string `koanf:"area" yaml:"area,omitempty"`
}

// Shard is one of at most 256 wallet shards that the cluster was founded with.
// `edgereel cluster rebalance` moves and adds shards without changing this list. The
// IDs must be the same on every node. A node refuses to start if they differ
// from the IDs recorded in its data directory.
type Shard struct {
	// ID is the shard number, starting at 1.
	ID uint32 `koanf:"id" yaml:"id"`
	// Home is the preferred region of the shard's leader.
	Home string `koanf:"home" yaml:"home"`
	// Voters are the nodes that bootstrap the shard, 3 or 5 in production. To change
	// the voters later, use `edgereel cluster invite`. New nodes listed here would
	// bootstrap a separate, empty shard.
	Voters []string `koanf:"voters" yaml:"voters,flow"`
	// Join makes this node start with an empty replica and wait for the shard's leader
	// to add it. Set it if the shard was created without this node, or if the node
	// lost its disk. It has no effect if the node already has a log for the shard.
	Join bool `koanf:"join" yaml:"join,omitempty"`
}

// Registry configures the Raft group that stores studios and releases.
type Registry struct {
	// Voters are the nodes that bootstrap the registry, 3 or 5 in production. The
	// default is the voters of the first shard. Changing this key after the bootstrap
	// has no effect.
	Voters []string `koanf:"voters" yaml:"voters,flow,omitempty"`
	// Join makes this node start with an empty registry replica and wait to be added,
	// like the same key of a shard.
	Join bool `koanf:"join" yaml:"join,omitempty"`
}

// Operator is the initial profile of a brand. Later changes are recorded in the
// shards; they are not read from this file.
type Operator struct {
	// ID identifies the brand in its tokens.
	ID string `koanf:"id" yaml:"id"`
	// Jurisdiction is written to each of the brand's records.
	Jurisdiction string `koanf:"jurisdiction" yaml:"jurisdiction"`
	// MinCycleMS is the minimum time between two rounds of one wallet. A player has
	// one wallet per currency, so if a regulation applies per player, open wallets in
	// only one currency for each player.
	MinCycleMS int64 `koanf:"min_cycle_ms" yaml:"min_cycle_ms"`
	// SecondApprover requires dual approval for withdrawals and reversals.
	SecondApprover bool `koanf:"second_approver" yaml:"second_approver"`
	// Area is the area that holds the brand's player directory, in a cluster with areas. It
	// applies only when the brand is created.
	Area string `koanf:"area" yaml:"area,omitempty"`
}

// CORS controls which web pages may call this node from a browser.
type CORS struct {
	// AllowedOrigins lists origins such as `https://play.example`. An origin may
	// contain one wildcard, as in `https://*.play.example`, and `*` alone allows every
	// origin. Cookies are not used, so a page can do only what its token permits.
	AllowedOrigins []string `koanf:"allowed_origins" yaml:"allowed_origins,flow,omitempty"`
}

// Limits restrict what callers may request, individually and in total. A value of 0
// selects the default.
type Limits struct {
	// MaxBodyBytes is the maximum size of a request. A call is limited to 64 KiB even
	// if this value is larger.
	MaxBodyBytes int64 `koanf:"max_body_bytes" yaml:"max_body_bytes,omitempty"`
	// MaxStakeMinor is the maximum stake in minor units of any currency, and Stakes
	// overrides it for a currency, or for one brand in a currency. A range of stakes from
	// `edgereel operator set` overrides both.
	MaxStakeMinor int64         `koanf:"max_stake_minor" yaml:"max_stake_minor,omitempty"`
	Stakes        *[]StakeLimit `koanf:"stakes" yaml:"stakes,omitempty"`
	// RatePerSecond and Burst set the rate limit. Each node applies it to each player
	// and each operator, across all of their tokens. The default burst is twice the
	// rate.
	RatePerSecond float64 `koanf:"rate_per_second" yaml:"rate_per_second,omitempty"`
	Burst         int     `koanf:"burst" yaml:"burst,omitempty"`
	// Queue is the maximum number of operations waiting in a shard. If the queue is
	// full, the least urgent call of the operator with the most calls is rejected.
	Queue int `koanf:"queue" yaml:"queue,omitempty"`
	// MaxBlobBytes is the maximum size of one stored file of a release, such as a
	// table. Give it the same value on every voter. MaxUploads
	// limits the number of unfinished uploads, and MaxUploadBytes limits their total
	// declared size. One studio may use a quarter of each.
	MaxBlobBytes   int64 `koanf:"max_blob_bytes" yaml:"max_blob_bytes,omitempty"`
	MaxUploads     int   `koanf:"max_uploads" yaml:"max_uploads,omitempty"`
	MaxUploadBytes int64 `koanf:"max_upload_bytes" yaml:"max_upload_bytes,omitempty"`
	// FloorRTP is the minimum theoretical return to player (RTP) of every mode of a
	// release, as a decimal such as "0.85". By default there is none.
	FloorRTP string `koanf:"floor_rtp" yaml:"floor_rtp,omitempty"`
	// RTPMargin is the largest shortfall from the declared RTP that the release check
	// may fail to detect, as a decimal. Empty means "0.005", half a percentage point.
	// For a game whose RTP cannot be computed exactly, halving the margin makes the
	// check take four times as long.
	RTPMargin string `koanf:"rtp_margin" yaml:"rtp_margin,omitempty"`
}

// StakeLimits returns the Stakes list, or nil if it is not set. The field is a pointer
// so that Limits stays comparable with ==.
func (l Limits) StakeLimits() []StakeLimit {
	if l.Stakes == nil {
		return nil
	}
	return *l.Stakes
}

// StakeLimit is the maximum stake in one currency. If it names no operator, it applies
// to every operator that has no limit of its own.
type StakeLimit struct {
	// Currency is an ISO 4217 code, and Operator is the ID of a brand.
	Currency string `koanf:"currency" yaml:"currency"`
	Operator string `koanf:"operator" yaml:"operator,omitempty"`
	// MaxStakeMinor is in the minor units of the currency.
	MaxStakeMinor int64 `koanf:"max_stake_minor" yaml:"max_stake_minor"`
}

// Raft tunes the shards' Raft groups. A value of 0 selects the default. By default,
// the heartbeat, election and lease timeouts adapt to the measured round-trip times
// between voters. If the heartbeat is set, the election, lease and commit timeouts
// default to values derived from it.
type Raft struct {
	// HeartbeatMS, ElectionMS, LeaseMS and CommitMS are the Raft timeouts. Leave them
	// unset unless measurements show a need to change them.
	HeartbeatMS int64 `koanf:"heartbeat_ms" yaml:"heartbeat_ms,omitempty"`
	ElectionMS  int64 `koanf:"election_ms" yaml:"election_ms,omitempty"`
	LeaseMS     int64 `koanf:"lease_ms" yaml:"lease_ms,omitempty"`
	CommitMS    int64 `koanf:"commit_ms" yaml:"commit_ms,omitempty"`
	// SnapshotEntries is the number of new log entries that triggers a snapshot,
	// checked every SnapshotCheckMS. After a snapshot, at most TrailingEntries stay in
	// the log, or fewer if they exceed 64 MiB. A shard also takes a snapshot after
	// 16,384 entries or 64 MiB of log, unless its state is four times the size of
	// those entries.
	SnapshotEntries uint64 `koanf:"snapshot_entries" yaml:"snapshot_entries,omitempty"`
	SnapshotCheckMS int64  `koanf:"snapshot_check_ms" yaml:"snapshot_check_ms,omitempty"`
	TrailingEntries uint64 `koanf:"trailing_entries" yaml:"trailing_entries,omitempty"`
	// DiskTimeoutMS is how long a write may be pending before the node exits; 0 selects
	// 20 seconds. Leadership moves to other voters much earlier. With more than 30 seconds,
	// a failed liveness probe can restart the node first.
	DiskTimeoutMS int64 `koanf:"disk_timeout_ms" yaml:"disk_timeout_ms,omitempty"`
}

// Telemetry configures logging and tracing.
type Telemetry struct {
	// LogLevel is debug, info, warn or error.
	LogLevel string `koanf:"log_level" yaml:"log_level,omitempty"`
	// OTLPEndpoint is the URL that traces are sent to. If it is empty, the standard
	// variable OTEL_EXPORTER_OTLP_ENDPOINT applies. Without either, tracing is disabled.
	OTLPEndpoint string `koanf:"otlp_endpoint" yaml:"otlp_endpoint,omitempty"`
	// TraceRatio is the fraction of traces to sample, up to 1. A value of 0 selects
	// the default: OTEL_TRACES_SAMPLER if that is set, and otherwise all traces. It has
	// no effect without an endpoint.
	TraceRatio float64 `koanf:"trace_ratio" yaml:"trace_ratio,omitempty"`
}

// Defaults of Limits, Raft and Archive.
//
// The Raft heartbeat, election and lease timeouts have no fixed defaults. They adapt
// to the round-trip times that the voters measure.
const (
	DefaultMaxBodyBytes    = 64 << 10
	DefaultMaxStakeMinor   = 1_000_000
	DefaultRatePerSecond   = 1000
	DefaultQueue           = 4096
	DefaultBlobLimitBytes  = 16 << 30
	DefaultMaxUploads      = 32
	DefaultMaxUploadBytes  = 4 << 30 // or four blobs, if that is more
	DefaultSnapshotEntries = 65_536
	DefaultSnapshotCheckMS = 30_000
	DefaultTrailingEntries = 10_240
	DefaultArchiveHours    = 720
	// minHeartbeatMS is the shortest timeout that a loaded machine can honour.
	minHeartbeatMS = 50
)

// setDefaults fills in unset fields. The election, lease and commit timeouts are
// derived from the heartbeat, so that one key tunes all four.
func (c *Config) setDefaults() {
	orDefault(&c.Addresses.Mesh, c.Addresses.Public)
	orDefault(&c.Storage.Log, DefaultLog)
	if c.Backup.Enabled() {
		orDefault(&c.Backup.RetentionHours, DefaultRetentionHours)
	}
	if c.Storage.Archive.Enabled() {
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
	orDefault(&c.Limits.MaxBlobBytes, min(c.Limits.MaxUploadBytes, DefaultBlobLimitBytes))
	orDefault(&c.Limits.MaxBlobBytes, DefaultBlobLimitBytes)
	orDefault(&c.Limits.MaxUploads, DefaultMaxUploads)
	orDefault(&c.Limits.MaxUploadBytes, max(DefaultMaxUploadBytes, 4*c.Limits.MaxBlobBytes))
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

// Self returns this node's entry in Peers.
func (c Config) Self() Peer {
	p, _ := c.Peer(c.Node)
	return p
}

// Peer returns the named node's entry in Peers.
func (c Config) Peer(node string) (Peer, bool) {
	i := slices.IndexFunc(c.Peers, func(p Peer) bool { return p.Node == node })
	if i < 0 {
		return Peer{}, false
	}
	return c.Peers[i], true
}

// Votes returns the shards that this node votes in or is configured to join, in file
// order.
func (c Config) Votes() []Shard {
	var shards []Shard
	for _, s := range c.Shards {
		if s.Join || slices.Contains(s.Voters, c.Node) {
			shards = append(shards, s)
		}
	}
	return shards
}

// Heartbeat returns how long a follower waits to hear from its leader. Zero means that
// the timeout is derived from measured round-trip times.
func (r Raft) Heartbeat() time.Duration { return milliseconds(r.HeartbeatMS) }

// Election is how long a candidate waits for votes.
func (r Raft) Election() time.Duration { return milliseconds(r.ElectionMS) }

// Lease returns how long a leader keeps its role without hearing from a quorum.
func (r Raft) Lease() time.Duration { return milliseconds(r.LeaseMS) }

// Commit returns how long an idle leader waits before it sends its commit index to the
// followers.
func (r Raft) Commit() time.Duration { return milliseconds(r.CommitMS) }

// SnapshotCheck returns the interval between checks for a due snapshot.
func (r Raft) SnapshotCheck() time.Duration { return milliseconds(r.SnapshotCheckMS) }

func milliseconds(n int64) time.Duration { return time.Duration(n) * time.Millisecond }
