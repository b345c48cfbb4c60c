package keystore

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/edgereel/edgereel/api/signing"
	"github.com/edgereel/edgereel/transport"
)

// The record's version and size limits. Every change replicates the whole record.
const (
	recordVersion  = 1
	maxEvents      = 1000
	maxRecordBytes = 900 << 10
)

// Kinds of keys.
const (
	KindAuthority = "authority"
	KindSeeds     = "seeds"
	KindTokens    = "tokens"
	KindDirectory = "directory"
)

// States of a key, in lifecycle order.
const (
	Staged  = "staged" // nodes fetch and accept it
	Active  = "active" // nodes sign or seal with it
	Former  = "former" // nodes still accept it
	Retired = "ended"
)

// Record is the cluster's replicated trust state. It must not be modified once it is
// shared.
type Record struct {
	Version int    `json:"version"`
	Seq     uint64 `json:"seq"`
	Cluster string `json:"cluster"`
	// Keys lists keys in order of creation. The initial keys from the nodes' files are
	// added only when a rotation makes them revocable.
	Keys      []Key             `json:"keys"`
	Rotations map[string]uint64 `json:"rotations"`
	// RotatedSeq is the Seq of the last step of a rotation.
	RotatedSeq uint64 `json:"rotated_seq"`
	// Nodes maps a node's name to its lowest certificate number that is still valid.
	// Holders does the same for token holders and their tokens. A certificate or token
	// is numbered with the Seq of the trust record at the time of issue.
	Nodes       map[string]uint64     `json:"nodes"`
	Holders     map[string]uint64     `json:"holders"`
	Invitations map[string]Invitation `json:"invitations"`
	Log         []Event               `json:"log"`
	// Voters maps the nodes that joined after the cluster was created to whether they are
	// voters.
	Voters map[string]bool `json:"voters,omitempty"`
	// EdgesRestricted is set once an upgraded cluster no longer gives edges the rights of
	// voters.
	EdgesRestricted bool `json:"edges_restricted,omitempty"`
	// Out are the nodes that were revoked or decommissioned, and have not joined again.
	Out map[string]bool `json:"out"`
	// Policies holds the access policy of each operator that has set one.
	Policies map[string]signing.Policy `json:"policies,omitempty"`
	// Renewed has the newest certificate of each node that has renewed one or joined as an edge, in PEM.
	Renewed map[string][]byte `json:"renewed"`
	// WriteOffs lists the journal segments that were declared lost.
	WriteOffs []WriteOff `json:"write_offs,omitempty"`
	// Placeholders lists those of them that are not in the Merkle trees. None is ever removed.
	Placeholders []Placeholder `json:"placeholders,omitempty"`
	// CheckpointKeys lists the verifier keys of all voters that have signed checkpoints, including
	// those of earlier clusters. None is ever removed.
	CheckpointKeys []string `json:"checkpoint_keys,omitempty"`
	// Retention has the retention term, the legal holds and the shards' boundaries.
	Retention Retention `json:"retention,omitzero"`
	// Kept has the credentials of earlier clusters that a takeover has kept valid.
	Kept Kept `json:"kept,omitzero"`

	// Origin is where this node got the record from. It is not stored or sent.
	Origin Origin `json:"-"`
}

// Key is the public description of a key in the trust record.
type Key struct {
	ID      string `json:"id"`
	Kind    string `json:"kind"`
	State   string `json:"state"`
	SinceMS int64  `json:"since_ms"`
	// ExpiresAtMS is when a former token key stops being accepted, or 0 for never.
	ExpiresAtMS int64 `json:"expires_at_ms,omitempty"`
	// Public is a CA certificate or a public token key. CrossSigned is the CA
	// certificate signed by the previous CA.
	Public      []byte `json:"public,omitempty"`
	CrossSigned []byte `json:"cross_signed,omitempty"`
	// ReadmitsEdges means that this CA issues certificates to edges that were down when it was introduced.
	ReadmitsEdges bool `json:"readmits_edges,omitempty"`
}

// Needed reports whether voters must hold the key's secret. A former encryption key is
// needed forever, because the journal keeps data that was encrypted with it. A former
// signing key is not needed, because its public key is enough to verify old
// signatures.
func (k Key) Needed() bool {
	return k.State == Staged || k.State == Active || k.State == Former && (k.Kind == KindSeeds || k.Kind == KindDirectory)
}

// KeyID derives a key's ID from its secret, so that a node can verify a secret that it
// fetches.
func KeyID(secret []byte) string {
	sum := sha256.Sum256(slices.Concat([]byte("edgereel-key-id "), secret))
	return hex.EncodeToString(sum[:6])
}

// Event is an entry in the audit log.
type Event struct {
	Seq    uint64 `json:"seq"`
	AtMS   int64  `json:"at_ms"`
	By     string `json:"by"`
	Person string `json:"person,omitempty"`
	Reason string `json:"reason,omitempty"`
	Action string `json:"action"`
	About  string `json:"about"`
	// Operator is set if that operator's own auditors may read the event.
	Operator string `json:"operator,omitempty"`
}

const (
	// ActionRenewed and ActionIssued are stored values of Event.Action.
	ActionRenewed = "certificate renewed"
	ActionIssued  = "token issued"
)

// decodeRecord parses a trust record. If the record names a different cluster, it
// comes from the cluster from which this one was recovered. A recovered cluster has
// its own CA and tokens, so it drops what concerns those, and keeps the rest.
func decodeRecord(text []byte, cluster string, origin Origin) (*Record, error) {
	r := &Record{Origin: origin}
	if err := json.Unmarshal(text, r); err != nil {
		return nil, fmt.Errorf("read the trust record: %w", err)
	}
	if r.Version != recordVersion {
		return nil, fmt.Errorf("the trust record has version %d, this build reads %d: upgrade the program", r.Version, recordVersion)
	}
	r.MoveTo(cluster)
	return r, nil
}

// MoveTo drops what concerns the CA, the nodes and the tokens, if the record is another cluster's.
func (r *Record) MoveTo(cluster string) {
	if r.Cluster != cluster {
		r.Cluster, r.Nodes, r.Holders, r.Invitations, r.Renewed, r.Out = cluster, nil, nil, nil, nil, nil
		r.Voters, r.Kept = nil, Kept{}
		r.Keys = slices.DeleteFunc(r.Keys, func(k Key) bool { return k.Kind == KindAuthority })
	}
}

// Next returns a modifiable copy with the next sequence number.
func (r *Record) Next() *Record {
	return &Record{
		Version: recordVersion, Seq: r.Seq + 1, RotatedSeq: r.RotatedSeq, Cluster: r.Cluster, Keys: slices.Clone(r.Keys), Log: slices.Clone(r.Log),
		Policies: copied(r.Policies), Voters: copied(r.Voters), EdgesRestricted: r.EdgesRestricted,
		WriteOffs: slices.Clone(r.WriteOffs), Placeholders: slices.Clone(r.Placeholders), CheckpointKeys: slices.Clone(r.CheckpointKeys), Retention: r.Retention.clone(), Kept: r.Kept,
		Rotations: copied(r.Rotations), Nodes: copied(r.Nodes), Holders: copied(r.Holders), Invitations: copied(r.Invitations), Renewed: copied(r.Renewed), Out: copied(r.Out),
	}
}

func copied[V any](m map[string]V) map[string]V { return maps.Collect(maps.All(m)) }

// Find returns the first key with the given kind and state, or nil.
func (r *Record) Find(kind, state string) *Key {
	if i := slices.IndexFunc(r.Keys, func(k Key) bool { return k.Kind == kind && k.State == state }); i >= 0 {
		return &r.Keys[i]
	}
	return nil
}

// Note appends e to the audit log and returns the encoded record. If the log is full,
// Note drops events from its older half: certificate renewals and prunings first, and then
// events that the token expiry alert does not need. Dropped events remain in the nodes' own
// log output.
func (r *Record) Note(e Event) ([]byte, error) {
	r.Log = append(r.Log, e)
	r.dropOldSignIns()
	for {
		text, err := json.Marshal(r)
		if err != nil || len(r.Log) == 1 || len(r.Log) <= maxEvents && len(text) <= maxRecordBytes {
			return text, err
		}
		older, now := r.Log[:len(r.Log)/2], time.UnixMilli(e.AtMS)
		i := slices.IndexFunc(older, func(e Event) bool { return e.Action == ActionRenewed || e.Action == ActionPruned })
		if i < 0 {
			i = r.leastNeeded(older, now)
		}
		r.Log = slices.Delete(r.Log, i, i+1)
	}
}

// RevokeNode revokes a node's certificates and its pending invitation.
func (r *Record) RevokeNode(node string) {
	r.Nodes[node], r.Out[node] = r.Seq, true
	delete(r.Invitations, node)
	delete(r.Voters, node)
}

// Decommission ends a node's rights as a voter. Unlike a revoked node, it stays in Voters.
func (r *Record) Decommission(node string) { r.Voters[node], r.Out[node] = false, true }

// Decommissioned reports whether a node is out, but has not been revoked.
func (r *Record) Decommissioned(node string) bool {
	_, listed := r.Voters[node]
	return listed && r.Out[node]
}

// NoteRenewed records the leaf certificate of a renewed chain and drops the expired
// certificates of revoked nodes. The others show which key may ask for a readmission.
func (r *Record) NoteRenewed(node string, chain []byte, now time.Time) {
	_, rest := pem.Decode(chain)
	r.Renewed[node] = chain[:len(chain)-len(rest)]
	maps.DeleteFunc(r.Renewed, func(name string, text []byte) bool {
		certs, err := transport.ParseCertificates(text)
		return err != nil || r.Out[name] && certs[0].NotAfter.Before(now)
	})
}
