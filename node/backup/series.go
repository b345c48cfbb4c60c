package backup

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"path"
	"regexp"
	"strconv"
	"strings"

	"github.com/edgereel/edgereel/storage/objectstore"
)

const manifestSuffix = ".json"

// Series is one self-contained backup of a cluster, with one signer and one set of
// recipients. Its methods read only manifests, so they need no decryption key.
type Series struct {
	Store   objectstore.Store
	Cluster string
	// ID is the signer's fingerprint, a hyphen and a digest of the recipients.
	ID string

	batches *batchCache // nil if batches are not kept
}

var seriesID = regexp.MustCompile(`^[0-9a-f]{32}-[0-9a-f]{16}$`)

// Clusters returns the IDs of the clusters that have a backup in the target.
func Clusters(ctx context.Context, store objectstore.Store) (clusters []string, err error) {
	names, err := store.Dirs(ctx, "")
	if err != nil {
		return nil, err
	}
	for _, name := range names {
		all, err := ListSeries(ctx, store, name)
		if err != nil {
			return nil, err
		}
		if len(all) > 0 {
			clusters = append(clusters, name)
		}
	}
	return clusters, nil
}

// ListSeries returns the series of a cluster.
func ListSeries(ctx context.Context, store objectstore.Store, cluster string) (all []Series, err error) {
	names, err := store.Dirs(ctx, cluster+"/")
	for _, name := range names {
		if seriesID.MatchString(name) {
			all = append(all, Series{store, cluster, name, &batchCache{}})
		}
	}
	return all, err
}

// Signer returns the fingerprint of the key that signs the series.
func (s Series) Signer() string {
	signer, _, _ := strings.Cut(s.ID, "-")
	return signer
}

func (s Series) prefix() string { return s.Cluster + "/" + s.ID + "/" }

func (s Series) groupPrefix(group uint32) string {
	if group == Registry {
		return s.prefix() + "registry/"
	}
	return fmt.Sprintf("%sshard-%d/", s.prefix(), group)
}

func (s Series) directory(kind Kind, group uint32) string {
	if kind == KindBlob || kind == KindKeys {
		return s.prefix() + string(kind) + "/"
	}
	return s.groupPrefix(group) + string(kind) + "/"
}

// NameOf returns the name under which a manifest is stored.
func (s Series) NameOf(m Manifest) string {
	return s.directory(m.Kind, m.Group) + m.stem() + manifestSuffix
}

// Manifest reads and verifies one manifest.
func (s Series) Manifest(ctx context.Context, name string) (Manifest, error) {
	m := Manifest{Name: name}
	err := getSigned(ctx, s.Store, s.Signer(), name, &m)
	return m, err
}

// Manifests yields a group's manifests of one kind, oldest first. The iteration may
// continue after a defect. The group is ignored for blobs and keys.
func (s Series) Manifests(ctx context.Context, kind Kind, group uint32) iter.Seq2[Manifest, error] {
	return func(yield func(Manifest, error) bool) {
		for name, err := range s.names(ctx, kind, group, 0) {
			if err != nil {
				yield(Manifest{}, err)
				return
			}
			if !yield(s.Manifest(ctx, name)) {
				return
			}
		}
	}
}

// Stored returns a manifest after checking that its object exists and has the right size.
func (s Series) Stored(ctx context.Context, name string) (Manifest, error) {
	m, err := s.Manifest(ctx, name)
	if err != nil {
		return m, err
	}
	o, err := s.Store.Stat(ctx, m.Object.Name)
	if errors.Is(err, objectstore.ErrNotFound) {
		return m, ErrMissingObject.errorf("%s does not exist", m.Object.Name)
	}
	if err != nil {
		return m, err
	}
	return m, m.Object.checkSize(o.Size)
}

// names yields the names of the manifests whose first number is at least from.
func (s Series) names(ctx context.Context, kind Kind, group uint32, from uint64) iter.Seq2[string, error] {
	return func(yield func(string, error) bool) {
		dir, after := s.directory(kind, group), ""
		if from > 0 {
			after = fmt.Sprintf("%s%020d", dir, from)
		}
		for o, err := range s.Store.List(ctx, dir, after) {
			if (err != nil || strings.HasSuffix(o.Name, manifestSuffix)) && !yield(o.Name, err) {
				return
			}
		}
	}
}

// numbersIn returns the hyphen-separated numbers in a file name; see Manifest.stem.
func numbersIn(name string) (numbers [3]uint64) {
	stem, _, _ := strings.Cut(path.Base(name), ".")
	for i, field := range strings.SplitN(stem, "-", len(numbers)) {
		numbers[i], _ = strconv.ParseUint(field, 10, 64) // a field that is not a number counts as 0
	}
	return numbers
}
