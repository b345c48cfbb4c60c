package catalog

import (
	"context"
	"slices"

	"github.com/edgereel/edgereel/api"
	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/storage/blobs"
)

// revisionRules is the version of the registry's rules that came with revisions.
const revisionRules = 6

// AwaitRevisions returns an error unless every voter confirms that it knows revisions, and will
// not be rolled back to a release that does not.
func (d Distribution) AwaitRevisions(ctx context.Context) error {
	return d.askAllVoters(ctx, func(ctx context.Context, voter string) error {
		switch rules, err := d.Peers.RegistryRules(ctx, voter); {
		case err != nil:
			return api.RefuseWithHint("older_nodes", "Push again when every voter is up.", "an upgraded cluster's first revision needs every voter, but %s did not respond", voter)
		case rules < revisionRules:
			return api.Refuse("older_nodes", "a revision of a front end or of rules needs an activated upgrade, which %s did not confirm", voter)
		}
		return nil
	})
}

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
