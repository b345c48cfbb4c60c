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

	"github.com/edgereel/edgereel/transport"
)

// Bounds of the record, which is sent whole.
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

// States of a key, in their order.
const (
	Staged  = "staged" // nodes fetch and accept it
	Active  = "active" // nodes sign or seal with it
	Former  = "former" // nodes still accept it
	Retired = "ended"
)

// Record is what all nodes agree on. A record that was handed out is never changed.
type Record struct {
	Version int    `json:"version"`
	Seq     uint64 `json:"seq"`
	Cluster string `json:"cluster"`
	// Keys are in the order of their making. Those of the nodes' files are listed only
	// once they can be ended.
	Keys      []Key             `json:"keys"`
	Rotations map[string]uint64 `json:"rotations"`
	// RotatedSeq is the Seq of the last step of a rotation.
	RotatedSeq uint64 `json:"rotated_seq"`
	// Nodes and Holders have, by name, the lowest number of a certificate or token that
	// is still good. Such a number is the Seq of the record that issued it.
	Nodes       map[string]uint64     `json:"nodes"`
	Holders     map[string]uint64     `json:"holders"`
	Invitations map[string]Invitation `json:"invitations"`
	Log         []Event               `json:"log"`
	// Out are the nodes that were revoked and have not joined again.
	Out map[string]bool `json:"out"`
	// Renewed has the newest renewed certificate of each node, in PEM.
	Renewed map[string][]byte `json:"renewed"`

	// Origin is where this node got the record from. It is not stored or sent.
	Origin Origin `json:"-"`
}

type Key struct {
	ID      string `json:"id"`
	Kind    string `json:"kind"`
	State   string `json:"state"`
	SinceMS int64  `json:"since_ms"`
	// Public is an authority's certificate or a token key's public half. CrossSigned is
	// an authority's certificate as the one before it signed it.
	Public      []byte `json:"public,omitempty"`
	CrossSigned []byte `json:"cross_signed,omitempty"`
}

// needed says whether voters must hold the secret. What was sealed stays in the journal
// for ever; what was signed needs only the public half.
func (k Key) Needed() bool {
	return k.State == Staged || k.State == Active || k.State == Former && (k.Kind == KindSeeds || k.Kind == KindDirectory)
}

// idOf names a secret, so that whoever fetches it can check it.
func KeyID(secret []byte) string {
	sum := sha256.Sum256(slices.Concat([]byte("edgereel-key-id "), secret))
	return hex.EncodeToString(sum[:6])
}

type Event struct {
	Seq    uint64 `json:"seq"`
	AtMS   int64  `json:"at_ms"`
	By     string `json:"by"`
	Person string `json:"person,omitempty"`
	Reason string `json:"reason,omitempty"`
	Action string `json:"action"`
	About  string `json:"about"`
}

const (
	ActionRenewed = "certificate renewed"
	ActionIssued  = "token issued"
)

// decodeRecord reads a record for a cluster. A recovered cluster has another name, another
// authority and other tokens: it inherits only the keys and the log.
func decodeRecord(text []byte, cluster string, origin Origin) (*Record, error) {
	r := &Record{Origin: origin}
	if err := json.Unmarshal(text, r); err != nil {
		return nil, fmt.Errorf("read the trust record: %w", err)
	}
	if r.Version != recordVersion {
		return nil, fmt.Errorf("the trust record has version %d, this build reads %d: upgrade the program", r.Version, recordVersion)
	}
	if r.Cluster != cluster {
		r.Cluster, r.Nodes, r.Holders, r.Invitations, r.Renewed, r.Out = cluster, nil, nil, nil, nil, nil
		r.Keys = slices.DeleteFunc(r.Keys, func(k Key) bool { return k.Kind == KindAuthority })
	}
	return r, nil
}

// next gives a copy to change.
func (r *Record) Next() *Record {
	return &Record{
		Version: recordVersion, Seq: r.Seq + 1, RotatedSeq: r.RotatedSeq, Cluster: r.Cluster, Keys: slices.Clone(r.Keys), Log: slices.Clone(r.Log),
		Rotations: copied(r.Rotations), Nodes: copied(r.Nodes), Holders: copied(r.Holders), Invitations: copied(r.Invitations), Renewed: copied(r.Renewed), Out: copied(r.Out),
	}
}

func copied[V any](m map[string]V) map[string]V { return maps.Collect(maps.All(m)) }

// find gives the first key of a kind in a state, or nil.
func (r *Record) Find(kind, state string) *Key {
	if i := slices.IndexFunc(r.Keys, func(k Key) bool { return k.Kind == kind && k.State == state }); i >= 0 {
		return &r.Keys[i]
	}
	return nil
}

// note adds to the log and encodes the record. A full log forgets its oldest renewal, or
// else its oldest event that no alert needs; the nodes' own logs keep all.
func (r *Record) Note(e Event) ([]byte, error) {
	r.Log = append(r.Log, e)
	for {
		text, err := json.Marshal(r)
		if err != nil || len(r.Log) == 1 || len(r.Log) <= maxEvents && len(text) <= maxRecordBytes {
			return text, err
		}
		older, now := r.Log[:len(r.Log)/2], time.UnixMilli(e.AtMS)
		i := slices.IndexFunc(older, func(e Event) bool { return e.Action == ActionRenewed })
		if i < 0 {
			i = r.leastNeeded(older, now)
		}
		r.Log = slices.Delete(r.Log, i, i+1)
	}
}

func (r *Record) RevokeNode(node string) {
	r.Nodes[node], r.Out[node] = r.Seq, true
	delete(r.Invitations, node)
}

// noteRenewed keeps the first certificate of a chain, and forgets those that have ended.
func (r *Record) NoteRenewed(node string, chain []byte, now time.Time) {
	_, rest := pem.Decode(chain)
	r.Renewed[node] = chain[:len(chain)-len(rest)]
	maps.DeleteFunc(r.Renewed, func(_ string, text []byte) bool {
		certs, err := transport.ParseCertificates(text)
		return err != nil || certs[0].NotAfter.Before(now)
	})
}
