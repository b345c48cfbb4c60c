package backup

import (
	"encoding/hex"
	"fmt"

	"github.com/edgereel/edgereel/storage/journal"
)

// Kind is the type of content that a manifest describes, and the name of its directory.
type Kind string

// The kinds of content.
const (
	KindSnapshot Kind = "snapshots"
	KindEntries  Kind = "entries"
	KindSegment  Kind = "segments"
	KindBlob     Kind = "blobs"
	KindKeys     Kind = "keys"
	KindKeyFile  Kind = "expired"
	KindRoots    Kind = "roots"
)

// Registry is the group number of the registry. Other groups have their shard's ID.
const Registry uint32 = 0

// Position identifies a group's state after a committed Raft entry.
type Position struct {
	Index uint64 `json:"index,omitzero"`
	Term  uint64 `json:"term,omitzero"`
	// Seq and Hash are the ledger's sequence number and hexadecimal chain hash. The
	// registry has a sequence number and no hash.
	Seq  uint64 `json:"seq,omitzero"`
	Hash string `json:"hash,omitzero"`
	// ToMS is the ledger's time. No entry up to Index has a later one.
	ToMS int64 `json:"to_ms,omitzero"`
	// RestorePointMS is a time at which nothing after Index had been acknowledged.
	RestorePointMS int64 `json:"restore_point_ms,omitzero"`
}

// Check returns ErrChainMismatch unless a replay up to p.Index gave the recorded
// sequence number and hash. hash is nil for the registry.
func (p Position) Check(seq uint64, hash []byte) error {
	if seq != p.Seq || hex.EncodeToString(hash) != p.Hash {
		return ErrChainMismatch.errorf("entry %d leads to sequence %d and hash %x, but the backup recorded %d and %s", p.Index, seq, hash, p.Seq, p.Hash)
	}
	return nil
}

// Manifest describes one encrypted object.
type Manifest struct {
	// Name is the manifest's full name in the target.
	Name   string `json:"-"`
	Kind   Kind   `json:"kind"`
	Group  uint32 `json:"group"`
	Node   string `json:"node"`
	Object Object `json:"object"`

	// Position is the state in a snapshot, or the state after the last of the entries.
	// For a segment or roots, only Seq is set. For a key bundle, Seq is that of the trust record
	// and ToMS is the time of the upload.
	Position
	// First is the index of the first entry, the first sequence number of a segment or of roots,
	// or a key file's number.
	First uint64 `json:"first,omitzero"`
	// FromMS is the ledger's time before the first entry.
	FromMS int64 `json:"from_ms,omitzero"`
	// Since is the index after which all entries up to Index were uploaded. It
	// distinguishes a gap that the cluster knew about from a deleted object.
	Since uint64 `json:"since,omitzero"`
	// SealedSeq is the last sequence number that a snapshot expects to find in segments.
	// For the registry, it is the sequence number whose blobs the snapshot expects.
	SealedSeq uint64 `json:"sealed_seq,omitzero"`
	// Digest identifies a segment, blob, key file or key bundle, in hexadecimal.
	Digest string `json:"digest,omitzero"`
	// HistoryKey is the ID of the additional key to which a segment is encrypted, if any.
	HistoryKey string `json:"history_key,omitzero"`
	// KeyIDs lists the keys that a snapshot or entries require, or that a bundle holds.
	KeyIDs []string `json:"key_ids,omitzero"`
	// A key bundle lists the Groups and Recipients of the whole series.
	Groups     []uint32 `json:"groups,omitzero"`
	Recipients []string `json:"recipients,omitzero"`
	// Shards is set for a key bundle, so that a missing shard shows without the identity.
	Shards []uint32 `json:"shards,omitzero"`
}

// Object describes stored content. Bytes and SHA256 refer to the encrypted form.
type Object struct {
	Name       string `json:"name"`
	Bytes      int64  `json:"bytes"`
	SHA256     string `json:"sha256"`
	PlainBytes int64  `json:"plain_bytes"`
}

// SegmentManifest returns the manifest under which a journal segment is stored.
func SegmentManifest(shard uint32, ref journal.SegmentRef) Manifest {
	return Manifest{Kind: KindSegment, Group: shard, First: ref.First, Position: Position{Seq: ref.Last}, Digest: hex.EncodeToString(ref.Digest[:])}
}

// BlobManifest returns the manifest under which a blob is stored.
func BlobManifest(digest [32]byte) Manifest {
	return Manifest{Kind: KindBlob, Digest: hex.EncodeToString(digest[:])}
}

// KeyFileManifest returns the manifest under which a file of idempotency keys is stored.
// A shard's files are numbered from 0.
func KeyFileManifest(shard uint32, number int, digest [32]byte) Manifest {
	return Manifest{Kind: KindKeyFile, Group: shard, First: uint64(number), Digest: hex.EncodeToString(digest[:])}
}

// Segment returns the journal's reference to the segment that m describes.
func (m Manifest) Segment() journal.SegmentRef {
	ref := journal.SegmentRef{First: m.First, Last: m.Seq, Bytes: m.Object.PlainBytes}
	digest, _ := hex.DecodeString(m.Digest) // the journal rejects a wrong digest
	copy(ref.Digest[:], digest)
	return ref
}

// stem returns the manifest's file name without an extension.
func (m Manifest) stem() string {
	switch m.Kind {
	case KindSnapshot:
		return fmt.Sprintf("%020d-%013d-%013d", m.Index, m.ToMS, m.RestorePointMS)
	case KindEntries:
		return fmt.Sprintf("%020d-%020d", m.Index, m.First)
	case KindSegment, KindKeyFile:
		return fmt.Sprintf("%020d", m.First)
	case KindRoots:
		return fmt.Sprintf("%020d-%020d", m.First, m.Seq)
	case KindKeys:
		return fmt.Sprintf("%020d-%s", m.Seq, m.Digest)
	default:
		return m.Digest
	}
}

// Head records how far a group's backup has got. Every upload replaces it.
type Head struct {
	// Node wrote the head. Rank is its place in the order in which the group's voters upload.
	Node string `json:"node"`
	Rank int    `json:"rank,omitzero"`
	// Serial is one more than that of the head that Node continued, or 0 in version 1.
	Serial uint64 `json:"serial,omitzero"`
	// StartedMS changes when the backup starts again because objects were lost.
	StartedMS int64 `json:"started_ms"`
	// EntryDigest is part of the SHA-256 of the entry at Index, if it is known.
	EntryDigest string `json:"entry_digest,omitzero"`
	// All entries after Since and up to Position are in the target.
	Position
	Since   uint64  `json:"since"`
	Batched Batched `json:"batched,omitzero"`
	// Waiting is true if the later entries wait for the upload of a game's file or a key file.
	Waiting bool `json:"waiting,omitzero"`
	// Snapshot is the newest snapshot at or after Since. While it is nil, the entries
	// after Since cannot be restored, and EarlierPointMS is the group's restore point.
	Snapshot       *Manifest `json:"snapshot,omitzero"`
	EarlierPointMS int64     `json:"earlier_point_ms,omitzero"`
	// ReplayBytes and ReplayObjects measure the entries uploaded since Snapshot.
	ReplayBytes   int64 `json:"replay_bytes"`
	ReplayObjects int64 `json:"replay_objects"`
	// Keys is the name of the key bundle's manifest.
	Keys string `json:"keys"`
	// HistorySeq is the sequence number up to which all segments are in the target,
	// except those that were written off or pruned. HistoryComplete is true if that covers
	// Snapshot, or for the registry, if all game modules are in the target.
	HistorySeq      uint64 `json:"history_seq"`
	HistoryComplete bool   `json:"history_complete"`
	// WrittenOff lists the segments that were skipped because the cluster had lost them.
	WrittenOff journal.Ranges `json:"written_off,omitempty"`
	// CheckedSeq is where the search for vanished segments continues. CheckedMS is the time
	// of the last request for which all objects were looked for.
	CheckedSeq uint64 `json:"checked_seq,omitzero"`
	CheckedMS  int64  `json:"checked_ms,omitzero"`
	// SentBytes is the value of [Writer.SentBytes] on Node.
	SentBytes uint64 `json:"sent_bytes,omitzero"`
	// Failing names the background task that fails on Node, if any.
	Failing string `json:"failing,omitzero"`
}

// RestorableMS returns the group's restore point, or 0 if it has none.
func (h Head) RestorableMS() int64 {
	if h.Snapshot == nil {
		return h.EarlierPointMS
	}
	return h.RestorePointMS
}
