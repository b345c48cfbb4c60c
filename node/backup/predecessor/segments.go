// Package predecessor reads the journal segments that a restore left in the backup of an
// earlier cluster. Voters use it until they have copied them, and so does a later restore.
package predecessor

import (
	"context"
	"crypto/aes"
	"crypto/cipher"
	"crypto/ed25519"
	"crypto/hkdf"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"

	"filippo.io/age"

	"github.com/edgereel/edgereel/node/backup"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/storage/objectstore"
	"github.com/edgereel/edgereel/storage/objectstore/target"
)

// Segments is the decrypted form of a [config.Predecessor].
type Segments struct {
	Cluster string        `json:"-"`
	Target  config.Target `json:"-"`
	// Series has the IDs of the series, which also pin the signer.
	Series []string `json:"series"`
	// LastSeq is the end of each shard's newest segment that both ledgers share.
	LastSeq map[uint32]uint64  `json:"last_seq"`
	Keys    backup.HistoryKeys `json:"keys"`
	// AsOfMS is set if the restore read an earlier state of a versioned bucket.
	AsOfMS int64 `json:"as_of_ms,omitempty"`
}

// cipherOf derives its key from the one that signs backups, which only voters and recipients have.
func cipherOf(signingKey ed25519.PrivateKey) (cipher.AEAD, error) {
	key, err := hkdf.Key(sha256.New, signingKey.Seed(), nil, "edgereel-restored-from", 32)
	if err != nil {
		return nil, err
	}
	block, err := aes.NewCipher(key)
	if err != nil {
		return nil, err
	}
	return cipher.NewGCMWithRandomNonce(block)
}

// Encrypt returns the setting for node.yaml.
func (s Segments) Encrypt(signingKey ed25519.PrivateKey) (config.Predecessor, error) {
	aead, err := cipherOf(signingKey)
	if err != nil {
		return config.Predecessor{}, err
	}
	text, err := json.Marshal(s)
	encrypted := aead.Seal(nil, nil, text, []byte(s.Cluster)) //nolint:gosec // the cipher draws the nonce
	return config.Predecessor{Cluster: s.Cluster, Target: s.Target, Segments: base64.StdEncoding.EncodeToString(encrypted)}, err
}

// Decrypt reverses Encrypt.
func Decrypt(p config.Predecessor, signingKey ed25519.PrivateKey) (Segments, error) {
	s := Segments{Cluster: p.Cluster, Target: p.Target}
	aead, err := cipherOf(signingKey)
	if err != nil {
		return s, err
	}
	text, err := base64.StdEncoding.DecodeString(p.Segments)
	if err == nil {
		text, err = aead.Open(nil, nil, text, []byte(p.Cluster))
	}
	if err != nil || json.Unmarshal(text, &s) != nil {
		return s, fmt.Errorf("restored_from: the entry for cluster %q has been altered; copy its cluster and segments from another voter's node.yaml", p.Cluster)
	}
	return s, nil
}

// In returns the series as they are in a store, and then as the restore saw them.
func (s Segments) In(store objectstore.Store) (all []backup.Series) {
	stores := []objectstore.Store{store}
	if earlier, ok := target.AsOf(store, s.AsOfMS); ok && s.AsOfMS != 0 {
		stores = append(stores, earlier)
	}
	for _, store := range stores {
		for _, id := range s.Series {
			all = append(all, backup.Series{Store: store, Cluster: s.Cluster, ID: id})
		}
	}
	return all
}

// Backup is one of the places in which a segment may be.
type Backup struct {
	Segments

	// Open has the series to search, in order.
	Open []backup.Series
}

// Holding returns the series to search for a segment. A later segment of theirs is from another history.
func (b Backup) Holding(shard uint32, first uint64) []backup.Series {
	if first > b.LastSeq[shard] {
		return nil
	}
	return b.Open
}

// Read returns the first intact copy of a segment. The error is ErrMissingManifest if no backup
// has it, and is a defect only if all could be asked. identities may be empty.
func Read(ctx context.Context, backups []Backup, shard uint32, first uint64, identities []age.Identity) (backup.Manifest, []byte, error) {
	failed := fmt.Errorf("%w: no backup has the segment of shard %d from sequence %d", backup.ErrMissingManifest, shard, first)
	for _, b := range backups {
		for _, s := range b.Holding(shard, first) {
			var content []byte
			m, err := s.Manifest(ctx, s.NameOf(backup.Manifest{Kind: backup.KindSegment, Group: shard, First: first}))
			if err == nil {
				content, err = s.ReadSegment(ctx, m, b.Keys, identities)
			}
			if err == nil {
				return m, content, nil
			}
			if backup.DefectOf(failed) != "" && !errors.Is(err, backup.ErrMissingManifest) {
				failed = err
			}
		}
	}
	return backup.Manifest{}, nil, failed
}
