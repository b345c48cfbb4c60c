package keystore

import (
	"maps"
	"slices"
	"time"

	"github.com/edgereel/edgereel/storage/journal"
)

// Stored values of Event.Action. The About of a hold's event begins with [Hold.String].
const (
	ActionPruned       = "history pruned"
	ActionTermKept     = "retention term kept"
	ActionHoldPlaced   = "legal hold placed"
	ActionHoldReleased = "legal hold released"
)

// Retention says which history the cluster deletes (PROTOCOL 54). The zero value keeps everything.
type Retention struct {
	TermDays    uint32 `json:"term_days,omitempty"`
	TermSetAtMS int64  `json:"term_set_at_ms,omitempty"`
	// Proposal is the first approval of ProposedDays.
	Proposal     Approval `json:"proposal,omitzero"`
	ProposedDays uint32   `json:"proposed_days,omitempty"`
	Holds        []Hold   `json:"holds,omitempty"`
	// Boundaries has the shards that have been pruned. A boundary never moves back.
	Boundaries map[uint32]Boundary `json:"boundaries,omitempty"`
}

// Approval is the first of two approvals. Actor is the holder of the approver's token.
type Approval struct {
	Person      string `json:"person"`
	Actor       string `json:"actor"`
	ExpiresAtMS int64  `json:"expires_at_ms"`
}

// Hold is a legal hold. Without an operator or a wallet, it covers the cluster.
type Hold struct {
	Name     string `json:"name"`
	Operator string `json:"operator,omitempty"`
	Wallet   string `json:"wallet,omitempty"`
	// Shard is the wallet's shard, or 0 if the hold applies to all shards.
	Shard      uint32   `json:"shard,omitempty"`
	FromMS     int64    `json:"from_ms,omitempty"`
	Reason     string   `json:"reason"`
	Person     string   `json:"person"`
	PlacedAtMS int64    `json:"placed_at_ms"`
	Release    Approval `json:"release,omitzero"`
}

// String returns the hold's name, scope and start.
func (h Hold) String() string {
	text := h.Name + " on the cluster"
	if h.Operator != "" {
		text = h.Name + " on operator " + h.Operator
	} else if h.Wallet != "" {
		text = h.Name + " on wallet " + h.Wallet
	}
	if h.FromMS != 0 {
		text += " from " + time.UnixMilli(h.FromMS).UTC().Format(time.RFC3339)
	}
	return text
}

// Applies reports whether the hold keeps history of a shard.
func (h Hold) Applies(shard uint32) bool { return h.Shard == 0 || h.Shard == shard }

// Boundary is the stored form of a [journal.Boundary], with the time at which it was decided.
type Boundary struct {
	Seq       uint64 `json:"seq"`
	Hash      []byte `json:"hash"`
	BeginsMS  int64  `json:"begins_ms"`
	MovedAtMS int64  `json:"moved_at_ms"`
}

// BoundaryOf returns the end of a shard's pruned history.
func (r Retention) BoundaryOf(shard uint32) journal.Boundary {
	stored := r.Boundaries[shard]
	b := journal.Boundary{Seq: stored.Seq, BeginsMS: stored.BeginsMS}
	copy(b.Hash[:], stored.Hash)
	return b
}

func (r Retention) clone() Retention {
	r.Holds, r.Boundaries = slices.Clone(r.Holds), maps.Clone(r.Boundaries)
	return r
}
