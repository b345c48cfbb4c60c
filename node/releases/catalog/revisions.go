package catalog

import (
	"context"
	"slices"

	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/storage/blobs"
)

func (d Distribution) hasSignedFiles(ctx context.Context, voter string, r *registry.Release) bool {
	if voter == d.Config.Node {
		return !slices.ContainsFunc(r.SignedFiles(), func(file registry.Digest) bool { return !d.Blobs.Has(blobs.Digest(file)) })
	}
	var digests [][]byte
	for _, file := range r.SignedFiles() {
		digests = append(digests, file[:])
	}
	has, err := d.Peers.HasBlobs(ctx, voter, digests)
	return err == nil && has
}

// Revision returns the version of the live revision of a module's release, or "" if it has none.
func (c Games) Revision(game, moduleDigest string) string {
	for _, r := range c.Registry.State().Releases(game) {
		if live := r.InForce(); live != r && r.Module.String() == moduleDigest {
			return live.Version
		}
	}
	return ""
}
