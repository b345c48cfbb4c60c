package restore

import (
	"slices"

	"github.com/edgereel/edgereel/node/backup"
)

// Outline describes what a restore will read.
type Outline struct {
	Cluster string `json:"cluster"` // the cluster that was backed up
	Signer  string `json:"signer"`
	// Area is set if only that area is restored. RestorePointMS and Shards then cover only its shards.
	Area string `json:"area,omitempty"`
	// SignerPinned is true if the caller specified the signer.
	SignerPinned bool `json:"signer_pinned"`
	// RestorePointMS is the time up to which the backup of every group is complete.
	RestorePointMS int64          `json:"restore_point_ms"`
	TimeMS         int64          `json:"time_ms,omitempty"` // the requested time, if any
	Shards         []ShardOutline `json:"shards"`
	KeyIDs         []string       `json:"key_ids"`
	// Related lists the other clusters of this ledger whose blocks and limits apply too.
	Related []string `json:"related"`
	// Unread describes the related clusters whose blocks and limits cannot be read.
	Unread []string `json:"unread,omitempty"`
	// ReplacedBy is the cluster that has taken over from the one that was backed up.
	ReplacedBy string `json:"replaced_by,omitempty"`
	// DependsOn lists the clusters whose backups hold old segments that this one lacks so far.
	DependsOn []string `json:"depends_on"`
	// NeedsHistoryCommand is true if voters cannot decrypt the omitted segments.
	NeedsHistoryCommand bool  `json:"needs_history_command,omitempty"`
	AsOfMS              int64 `json:"as_of_ms,omitempty"` // the value of --as-of, if any
	// LacksNewest is true if the target lacks its newest uploads, like a copy of a live backup.
	LacksNewest bool `json:"lacks_newest,omitempty"`
	// Missing describes the defects that --allow-missing let pass.
	Missing []string `json:"missing"`
}

// ShardOutline describes what a restore will read of one shard.
type ShardOutline struct {
	Shard          uint32 `json:"shard"`
	SnapshotSeq    uint64 `json:"snapshot_seq"`
	SnapshotTimeMS int64  `json:"snapshot_time_ms"`
	ReplayBytes    int64  `json:"replay_bytes"` // the uncompressed snapshot and entries
	Segments       uint64 `json:"segments"`     // sealed journal segments
	NewestSeq      uint64 `json:"newest_seq"`   // the last sequence in the backup
	// TimeAheadMS is about how far shard time was ahead of the clocks around the requested time. It is
	// absent unless that was more than two seconds.
	TimeAheadMS int64 `json:"time_ahead_ms,omitempty"`
}

// Outline must not be called during Run, which can add to Missing.
func (j *Job) Outline() Outline {
	if j.repeated != nil {
		o := j.repeated.Outline()
		o.ReplacedBy = j.relatives.tree.ReplacedBy(j.cfg.Cluster) // as it was before this takeover
		return o
	}
	o := Outline{
		Cluster: j.cfg.Cluster, Signer: j.newest.Signer(), SignerPinned: j.cfg.Signer != "", RestorePointMS: j.pointMS,
		KeyIDs: append([]string{}, j.newest.Keys.KeyIDs...), Related: []string{}, Missing: append([]string{}, j.missing...),
	}
	o.DependsOn, o.NeedsHistoryCommand, o.AsOfMS = j.dependsOn(), j.needsHistoryCommand, j.cfg.AsOfMS
	o.LacksNewest = j.short.Load()
	slices.Sort(o.Missing)
	o.Unread, o.ReplacedBy = j.relatives.unread, j.relatives.tree.ReplacedBy(j.cfg.Cluster)
	if j.cfg.AtMS != backup.Latest {
		o.TimeMS = j.cfg.AtMS
	}
	for _, c := range j.newest.chains {
		o.RestorePointMS = min(o.RestorePointMS, c.End.RestorePointMS)
	}
	for _, s := range j.related {
		o.Related = append(o.Related, s.Cluster)
	}
	for _, id := range j.newest.Keys.Shards {
		c := j.wanted.chains[id]
		s := ShardOutline{
			Shard: id, SnapshotSeq: c.Snapshot.Seq, SnapshotTimeMS: c.Snapshot.ToMS, ReplayBytes: c.Snapshot.Object.PlainBytes,
			Segments: (c.Snapshot.SealedSeq - j.omittedSeq(id)) / j.wanted.segmentRecords(), NewestSeq: j.newest.chains[id].End.Seq,
			TimeAheadMS: j.aheadMS[id],
		}
		for _, m := range c.Entries {
			s.ReplayBytes += m.Object.PlainBytes
		}
		o.Shards = append(o.Shards, s)
	}
	return o
}

// Result describes a finished restore.
type Result struct {
	Epoch  uint32        `json:"epoch"` // the new epoch of every restored shard
	Shards []ShardResult `json:"shards"`
	Role   string        `json:"role,omitempty"` // takeover or copy
	// Replaced lists the clusters that a takeover stops.
	Replaced []string `json:"replaced,omitempty"`
	// RecordError says why the target has no record of a restore that is not a takeover.
	RecordError string `json:"record_error,omitempty"`
	// HistoryIn lists the clusters from whose backups the voters read the omitted segments.
	HistoryIn []string `json:"history_in,omitempty"`
	// CheckedManifests counts the manifests whose position the replay reproduced.
	CheckedManifests int64 `json:"checked_manifests"`
	// CheckedPlayers counts the directory entries that were decrypted and found by name.
	CheckedPlayers int `json:"checked_players"`
	// UndoneCash counts the rows of undone-cash.csv, and UnclaimedWallets those of
	// unclaimed-wallets.csv.
	UndoneCash       int `json:"undone_cash"`
	UnclaimedWallets int `json:"unclaimed_wallets"`
	// UndoneRounds counts the rows of undone-rounds.csv, and UndoneGrants those of
	// undone-grants.csv.
	UndoneRounds int `json:"undone_rounds"`
	UndoneGrants int `json:"undone_grants"`
	// HeldOperators lists the seamless operators, whose wallets the new cluster does not call
	// until an administrator resumes them.
	HeldOperators []string `json:"held_operators,omitempty"`
	// HeldJackpots lists the operators whose pools take no rounds until an administrator resumes them.
	HeldJackpots []string `json:"held_jackpots,omitempty"`
	// LostLimits lists a restored area's wallets whose loss limit is now one minor unit, because its amount is lost.
	LostLimits []string `json:"lost_limits,omitempty"`
	// Undone names wallets and payments, so it stays out of a drill's report.
	Undone *Undone `json:"-"`
}

// ShardResult describes where a shard stopped, and what was added in the new epoch.
type ShardResult struct {
	Shard uint32 `json:"shard"`
	// ShardSeq, Hash and TimeMS are the last restored position of the old cluster.
	ShardSeq     uint64 `json:"shard_seq"`
	Hash         string `json:"hash"`
	TimeMS       int64  `json:"time_ms"`
	Undone       uint64 `json:"undone"` // operations in the backup after that position
	Wallets      int    `json:"wallets"`
	FrozenRounds int    `json:"frozen_rounds"`
	// OmittedSeq is the sequence up to which --segments left the journal in the backup.
	OmittedSeq uint64 `json:"omitted_seq,omitempty"`
	// PrunedSeq is the sequence up to which the journal was deleted after the retention term.
	PrunedSeq uint64 `json:"pruned_seq,omitempty"`
	// SurvivorOps counts the operations up to ShardSeq that came from a survivor of the area.
	SurvivorOps uint64 `json:"survivor_ops,omitempty"`
	// These count the empty wallets, block operations and erasures from the newest state.
	AddedWallets  int `json:"added_wallets"`
	AddedBlocks   int `json:"added_blocks"`
	AddedErasures int `json:"added_erasures"`
}
