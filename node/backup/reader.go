package backup

import (
	"cmp"
	"context"
	"crypto/ed25519"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"filippo.io/age"

	"github.com/edgereel/edgereel/storage/objectstore"
)

// ReaderConfig selects a backup.
type ReaderConfig struct {
	Store      objectstore.Store
	Cluster    string
	Identities []age.Identity
	// Signer, if set, is the fingerprint that the backup must be signed with. Without
	// it, someone who can write to the target could replace the whole backup.
	Signer string
}

// Reader decrypts a series.
type Reader struct {
	Series

	// Keys is the bundle that NewestKeys selects.
	Keys Keys
	// RestorePointMS was the oldest restore point of all groups when the reader was
	// opened, or 0 if a group had none.
	RestorePointMS int64

	identities []age.Identity
}

// Open returns the first result of OpenAll.
func Open(ctx context.Context, cfg ReaderConfig) (*Reader, error) {
	all, err := OpenAll(ctx, cfg)
	if err != nil {
		return nil, err
	}
	return all[0], nil
}

// OpenAll opens every series of a cluster that the identities can decrypt, the newest
// restore point first. There are several only after the recipients have changed.
func OpenAll(ctx context.Context, cfg ReaderConfig) (readers []*Reader, err error) {
	all, err := ListSeries(ctx, cfg.Store, cfg.Cluster)
	if err != nil {
		return nil, err
	}
	if len(all) == 0 {
		return nil, ErrNoBackup.errorf("%s has no backup of cluster %q", cfg.Store, cfg.Cluster)
	}
	reason := ErrWrongSigner.errorf("the backup is signed by %s instead of %s", all[0].Signer(), cfg.Signer)
	for _, s := range all {
		if cfg.Signer != "" && s.Signer() != cfg.Signer {
			continue
		}
		switch r, err := OpenSeries(ctx, s, cfg.Identities); {
		case errors.Is(err, ErrWrongKey):
			reason = err
		case errors.Is(err, ErrMissingKey): // the first upload of a series may have been interrupted
			if !errors.Is(reason, ErrWrongKey) {
				reason = err
			}
		case err != nil:
			return nil, err
		case len(readers) > 0 && readers[0].Signer() != r.Signer():
			return nil, ErrWrongSigner.errorf("cluster %q has backups signed by %s and by %s: specify the signer", cfg.Cluster, readers[0].Signer(), r.Signer())
		default:
			readers = append(readers, r)
		}
	}
	if len(readers) == 0 {
		return nil, reason
	}
	return readers, sortNewestFirst(ctx, readers)
}

// sortNewestFirst compares only the groups that all series have, because a shard that has
// just been added does not make its series older.
func sortNewestFirst(ctx context.Context, readers []*Reader) error {
	if len(readers) == 1 {
		return nil
	}
	common := slices.DeleteFunc(slices.Clone(readers[0].Keys.Groups()), func(group uint32) bool {
		return slices.ContainsFunc(readers, func(r *Reader) bool { return !slices.Contains(r.Keys.Groups(), group) })
	})
	oldestMS := map[*Reader]int64{}
	for _, r := range readers {
		endsMS, err := r.EndsMS(ctx, common)
		if err != nil {
			return err
		}
		oldestMS[r] = slices.Min(endsMS)
	}
	slices.SortFunc(readers, func(a, b *Reader) int { return cmp.Compare(oldestMS[b], oldestMS[a]) })
	return nil
}

// OpenSeries decrypts the newest key bundle of one series.
func OpenSeries(ctx context.Context, s Series, identities []age.Identity) (*Reader, error) {
	r := &Reader{Series: s, identities: identities, RestorePointMS: Latest}
	m, err := s.NewestKeys(ctx)
	if err != nil {
		return nil, err
	}
	text, err := r.ReadAll(ctx, m)
	if errors.Is(err, ErrWrongKey) {
		return nil, fmt.Errorf("%w: use the key of one of the recipients %.70q", err, m.Recipients)
	}
	if err != nil {
		return nil, err
	}
	if json.Unmarshal(text, &r.Keys) != nil || len(r.Keys.SigningKey) != ed25519.PrivateKeySize {
		return nil, ErrCorruptObject.errorf("%s is not a key bundle", m.Object.Name)
	}
	if inside := Fingerprint(publicOf(r.Keys.SigningKey)); inside != s.Signer() {
		return nil, ErrWrongSigner.errorf("the manifests are signed by %s, but the key bundle names %s", s.Signer(), inside)
	}
	headOf := s.headReader(ctx)
	for _, group := range r.Keys.Groups() {
		head, err := headOf(group)
		if err != nil && DefectOf(err) == "" { // Chain reports a defective head
			return nil, err
		}
		r.RestorePointMS = min(r.RestorePointMS, head.RestorableMS())
	}
	return r, nil
}
