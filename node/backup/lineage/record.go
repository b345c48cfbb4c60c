// Package lineage records which cluster was restored from which, and which one has taken over
// (PROTOCOL 46).
//
// The clusters that share a backup signing key form a [Tree]. It is a set of immutable
// records, so two views of it are merged by their union, and deleting a record from the target
// takes nothing away from a voter that has read it. No decision depends on a clock.
package lineage

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
)

// Role says what a restored cluster is for.
type Role string

const (
	// Undeclared counts as a successor for player protections, but stops no other cluster. It is the
	// role after a recovery from quorum loss, and after a restore without a role up to v0.8.0.
	Undeclared Role = ""
	// Takeover replaces the other clusters, which then refuse writes.
	Takeover Role = "takeover"
	// Copy has no effect on the cluster that it was copied from. Neither have its descendants.
	Copy Role = "copy"
)

// String returns the name that commands use.
func (r Role) String() string {
	if r == Undeclared {
		return "undeclared"
	}
	return string(r)
}

// Positions holds a ledger sequence number for each shard of one cluster.
type Positions map[uint32]uint64

// Record states a cluster's role. The record that a restore writes also states its origin.
type Record struct {
	Cluster string `json:"cluster"`
	// Revision is higher than that of every record that the writer knew.
	Revision uint64 `json:"revision"`
	Role     Role   `json:"role,omitzero"`
	// Replaces lists the clusters that a takeover stops.
	Replaces []string `json:"replaces,omitempty"`
	// WrittenMS is only for display.
	WrittenMS int64 `json:"written_ms,omitzero"`
	// Area is set only by [Tree.DeclareArea] and [Tree.WithEpoch], whose records describe no cluster.
	Area *AreaTakeover `json:"area,omitempty"`

	Origin
}

// Origin describes the state from which a cluster started.
type Origin struct {
	Parent string `json:"parent,omitzero"`
	// Earlier lists all IDs that the ledger had before. It is empty after a recovery from quorum loss.
	Earlier []string `json:"earlier,omitempty"`
	// Merged has an entry for each cluster that the restore knew of. The new cluster started with
	// that cluster's player protections up to these positions.
	Merged map[string]Positions `json:"merged,omitempty"`
	// PointMS is the time to which the parent was restored. It is only for display.
	PointMS int64 `json:"point_ms,omitzero"`
}

// id identifies a record by its content. IDs sort by revision.
func (r Record) id() string {
	text, _ := json.Marshal(r) // these types always encode
	sum := sha256.Sum256(text)
	return fmt.Sprintf("%010d-%x", r.Revision, sum[:16])
}
