package catalog

import (
	"cmp"
	"context"
	"slices"
	"sync"

	"github.com/edgereel/edgereel/api"
)

// AwaitTables returns an error if a voter of the registry or of a shard cannot store a table of the
// given size. A voter that is down does not block a release. If it turns out unable to load the
// table, it transfers leadership like any voter that lacks a module.
func (d Distribution) AwaitTables(ctx context.Context, sizeBytes int64) error {
	voters := slices.Clone(d.Roster.RegistryVoters())
	for _, s := range d.Roster.Shards() {
		voters = append(voters, d.Roster.VotersOf(s.ID, s.Voters)...)
	}
	slices.Sort(voters)
	voters = slices.DeleteFunc(slices.Compact(voters), func(voter string) bool { return voter == d.Config.Node })
	ctx, cancel := context.WithTimeout(ctx, distributionTimeout)
	defer cancel()
	refusals := make([]error, len(voters))
	var asking sync.WaitGroup
	for i, voter := range voters {
		asking.Go(func() {
			if maxBytes, err := d.Peers.TableLimit(ctx, voter); err == nil && maxBytes < sizeBytes {
				refusals[i] = api.Refuse("blob_too_large", "the table has %d bytes, but limits.max_blob_bytes of %s is %d", sizeBytes, voter, maxBytes)
			}
		})
	}
	asking.Wait()
	return cmp.Or(refusals...)
}
