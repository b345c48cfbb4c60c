package lineage

import (
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/edgereel/edgereel/node/backup"
	"github.com/edgereel/edgereel/storage/objectstore"
)

// Prefix is outside every cluster's directory, so that removing an old backup keeps the records.
const Prefix = "_lineage/"

// Target holds one signer's records in a backup target. It is not safe for concurrent use.
type Target struct {
	Store  objectstore.Store
	Signer string

	// listed has the objects of the last listing. The record is nil if an object is not authentic.
	listed map[objectstore.Object]*Record
}

// Read returns the authentic records, and ignores all other objects. A repeated call downloads
// only what has changed. After an error, the result has the records that could be read.
func (t *Target) Read(ctx context.Context) (_ Tree, failed error) {
	var records []Record
	listed := map[objectstore.Object]*Record{}
	for o, err := range t.Store.List(ctx, Prefix+t.Signer+"/", "") {
		r, unchanged := t.listed[o]
		if err == nil && !unchanged {
			r, err = t.get(ctx, o.Name)
		}
		if err != nil {
			failed = fmt.Errorf("read the lineage: %w", err)
			continue
		}
		if listed[o] = r; r != nil {
			records = append(records, *r)
		}
	}
	t.listed = listed
	return Tree{}.With(records...), failed
}

func (t *Target) get(ctx context.Context, name string) (*Record, error) {
	var r Record
	err := backup.GetDocument(ctx, t.Store, t.Signer, name, &r)
	if backup.DefectOf(err) != "" && !errors.Is(err, backup.ErrNewerFormat) {
		return nil, nil
	}
	return &r, err
}

// Write stores the records of a tree that the last Read did not find.
func (t *Target) Write(ctx context.Context, key ed25519.PrivateKey, tree Tree) error {
	stored := map[string]bool{}
	for _, r := range t.listed {
		if r != nil {
			stored[r.id()] = true
		}
	}
	// The newest goes first, so that nobody sees a takeover without the record that undid it.
	for _, r := range slices.Backward(tree.Records()) {
		if stored[r.id()] {
			continue
		}
		if err := backup.PutDocument(ctx, t.Store, key, Prefix+t.Signer+"/"+r.id()+".json", r); err != nil {
			return fmt.Errorf("write the lineage: %w", err)
		}
	}
	return nil
}

// CheckWrite returns an error if the target would refuse a record. It uses a new name each time,
// because a bucket may forbid overwriting.
func (t *Target) CheckWrite(ctx context.Context) error {
	name := Prefix + t.Signer + "/write-check-" + strings.ToLower(rand.Text())
	if err := t.Store.Put(ctx, name, strings.NewReader("{}")); err != nil {
		return err
	}
	_ = t.Store.Delete(ctx, name) // a takeover needs no right to delete, and Read ignores the object
	return nil
}

// Backups returns the signer's series, by cluster.
func (t *Target) Backups(ctx context.Context) (map[string][]backup.Series, error) {
	clusters, err := backup.Clusters(ctx, t.Store)
	if err != nil {
		return nil, err
	}
	found := map[string][]backup.Series{}
	for _, cluster := range clusters {
		all, err := backup.ListSeries(ctx, t.Store, cluster)
		if err != nil {
			return nil, err
		}
		for _, s := range all {
			if s.Signer() == t.Signer {
				found[cluster] = append(found[cluster], s)
			}
		}
	}
	return found, nil
}
