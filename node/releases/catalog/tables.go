package catalog

import (
	"cmp"
	"context"
	"slices"
	"sync"

	"github.com/edgereel/edgereel/api"
)

// tableRules is the version of the registry's rules that came with large tables and format 2.
const tableRules = 4

// AwaitTables returns an error if a voter cannot check or play a table of the given format and
// size, or may be rolled back to a release that cannot. After activation, a voter that is down
// does not block a release. If it turns out unable to load the table, it transfers leadership
// like any voter that lacks a module.
func (d Distribution) AwaitTables(ctx context.Context, format int, sizeBytes int64) error {
	return d.askAllVoters(ctx, func(ctx context.Context, voter string) error { return d.acceptsTable(ctx, voter, format, sizeBytes) })
}

// askAllVoters asks the voters of the registry and of every shard, and returns the first refusal.
func (d Distribution) askAllVoters(ctx context.Context, ask func(ctx context.Context, voter string) error) error {
	voters := slices.Clone(d.Roster.RegistryVoters())
	for _, s := range d.Roster.Shards() {
		voters = append(voters, d.Roster.VotersOf(s.ID, s.Voters)...)
	}
	slices.Sort(voters)
	voters = slices.Compact(voters)
	ctx, cancel := context.WithTimeout(ctx, distributionTimeout)
	defer cancel()
	refusals := make([]error, len(voters))
	var asking sync.WaitGroup
	for i, voter := range voters {
		asking.Go(func() { refusals[i] = ask(ctx, voter) })
	}
	asking.Wait()
	return cmp.Or(refusals...)
}

func (d Distribution) acceptsTable(ctx context.Context, voter string, format int, sizeBytes int64) error {
	if !d.TablesActivated() {
		if rules, err := d.Peers.RegistryRules(ctx, voter); err != nil || rules < tableRules {
			return api.Refuse("older_nodes", "a table of format %d with %d bytes needs an activated upgrade, which %s did not confirm", format, sizeBytes, voter)
		}
	}
	if voter == d.Config.Node {
		return nil
	}
	switch newest, maxBytes, err := d.Peers.TableLimits(ctx, voter); {
	case err != nil:
	case newest < format:
		return api.Refuse("older_nodes", "%s is too old for a table of format %d with %d bytes", voter, format, sizeBytes)
	case maxBytes < sizeBytes:
		return api.Refuse("blob_too_large", "the table has %d bytes, but limits.max_blob_bytes of %s is %d", sizeBytes, voter, maxBytes)
	}
	return nil //nolint:nilerr // a voter that is down does not block a release
}
