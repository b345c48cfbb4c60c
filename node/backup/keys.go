package backup

import (
	"context"
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"io"
	"slices"
)

// Keys is the key bundle: the secrets and settings that a restore needs.
type Keys struct {
	// SigningKey signs manifests and the results of passed drills.
	SigningKey ed25519.PrivateKey `json:"signing_key"`
	// Seeds, Directory and Tokens are the unwrapped contents of the three key files.
	Seeds     []byte `json:"seeds"`
	Directory []byte `json:"directory"`
	Tokens    []byte `json:"tokens"`
	// Rotated has the unwrapped contents of trust/ID.key by ID, except for CA keys.
	Rotated map[string][]byte `json:"rotated"`
	// KeyIDs lists the seed keys and the rotated directory keys, sorted.
	KeyIDs []string `json:"key_ids"`
	// TrustRecord is the trust record as JSON, and TrustSeq is its sequence number.
	TrustRecord []byte `json:"trust_record"`
	TrustSeq    uint64 `json:"trust_seq"`
	// Shards lists the shard IDs. With the directory key, they determine the placement.
	Shards []uint32 `json:"shards"`
	// Added describes those of the shards that the cluster was not founded with.
	Added []AddedShard `json:"added,omitempty"`
	// SegmentRecords is the journal's segment size, or 0 for the default.
	SegmentRecords uint32 `json:"segment_records"`
	// Settings is a node.yaml with only the keys that all nodes or all voters share.
	Settings []byte `json:"settings"`
	// Plan is a plan file with the cluster's current nodes. It may be empty.
	Plan []byte `json:"plan,omitempty"`
	// Authority is the active CA's key and the trusted CA certificates in PEM, if the voter has that key.
	Authority []byte `json:"authority,omitempty"`
}

// AddedShard is a shard that was added to a running cluster.
type AddedShard struct {
	ID    uint32 `json:"id"`
	Home  string `json:"home"`
	Slots []int  `json:"slots"`
}

// IsAdded reports whether a shard was added to the running cluster.
func (k Keys) IsAdded(shard uint32) bool {
	return slices.ContainsFunc(k.Added, func(s AddedShard) bool { return s.ID == shard })
}

// Format implements fmt.Formatter so that no verb prints the keys.
func (k Keys) Format(f fmt.State, _ rune) { fmt.Fprintf(f, "backup.Keys%q", k.KeyIDs) }

// Groups returns the registry and all shards.
func (k Keys) Groups() []uint32 { return append([]uint32{Registry}, k.Shards...) }

// Covers returns ErrMissingKey unless the bundle has every key that m requires.
func (k Keys) Covers(m Manifest) error {
	for _, id := range m.KeyIDs {
		if !slices.Contains(k.KeyIDs, id) {
			return ErrMissingKey.errorf("%s requires key %s, which is not in the key bundle", m.Name, id)
		}
	}
	return nil
}

// PutKeys stores a key bundle unless the target has the same one. It sets SigningKey.
func (w *Writer) PutKeys(ctx context.Context, k Keys, nowMS int64) (Manifest, error) {
	k.SigningKey = w.cfg.SigningKey
	text, err := json.Marshal(k)
	if err != nil {
		return Manifest{}, fmt.Errorf("encode the key bundle: %w", err)
	}
	sum := sha256.Sum256(text)
	m := Manifest{
		Kind: KindKeys, Position: Position{Seq: k.TrustSeq, ToMS: nowMS}, Digest: hex.EncodeToString(sum[:16]),
		KeyIDs: k.KeyIDs, Groups: k.Groups(), Recipients: w.cfg.Recipients, Shards: k.Shards,
	}
	write := func(out io.Writer) error {
		_, err := out.Write(text)
		return err
	}
	stored, err := w.Ensure(ctx, m, write)
	if err != nil {
		return stored, err
	}
	// Ensure compares only sizes. Every restore needs the bundle, so check its content too.
	if intact, err := w.isIntact(ctx, stored.Object); intact || err != nil {
		return stored, err
	}
	return w.Put(ctx, m, write)
}

func (w *Writer) isIntact(ctx context.Context, o Object) (bool, error) {
	body, err := w.Store.Get(ctx, o.Name)
	if err != nil {
		return false, err
	}
	defer body.Close()
	digest := sha256.New()
	_, err = io.Copy(digest, body)
	return hex.EncodeToString(digest.Sum(nil)) == o.SHA256, err
}
