package backup

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"path"
	"strings"

	"github.com/edgereel/edgereel/storage/objectstore"
)

// Listed is a manifest's name in a listing.
type Listed struct {
	Name string
	// Whole is true if the manifest's object exists too.
	Whole bool
}

// Numbers returns the numbers in the manifest's name, in the order of FORMAT.md.
func (l Listed) Numbers() [3]uint64 { return numbersIn(l.Name) }

// Inventory yields the manifests of one kind whose first number is at least from. It relies
// on the listing, so it is cheap, and objects in cold storage count as present.
func (s Series) Inventory(ctx context.Context, kind Kind, group uint32, from uint64) iter.Seq2[Listed, error] {
	return func(yield func(Listed, error) bool) {
		dir, after := s.directory(kind, group), ""
		if from > 0 {
			after = fmt.Sprintf("%s%020d", dir, from)
		}
		// A manifest and its objects share a stem, so they are adjacent.
		stem, manifest, objects := "", "", 0
		finish := func() bool { return manifest == "" || yield(s.listed(ctx, manifest, objects)) }
		for o, err := range s.Store.List(ctx, dir, after) {
			if err != nil {
				yield(Listed{}, err)
				return
			}
			if next, _, _ := strings.Cut(path.Base(o.Name), "."); next != stem {
				if !finish() {
					return
				}
				stem, manifest, objects = next, "", 0
			}
			if strings.HasSuffix(o.Name, manifestSuffix) {
				manifest = o.Name
			} else {
				objects++
			}
		}
		finish()
	}
}

func (s Series) listed(ctx context.Context, manifest string, objects int) (Listed, error) {
	if objects == 1 {
		return Listed{manifest, true}, nil
	}
	// Only the manifest says which of several objects counts. If there seems to be none,
	// it may have been uploaded during the listing.
	switch _, err := s.Stored(ctx, manifest); {
	case errors.Is(err, objectstore.ErrCold):
		return Listed{manifest, objects > 0}, nil
	case IsDamage(err):
		return Listed{manifest, false}, nil
	default:
		return Listed{manifest, true}, err
	}
}
