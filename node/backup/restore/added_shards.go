package restore

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/node/backup"
	"github.com/edgereel/edgereel/node/shards/placement"
	"github.com/edgereel/edgereel/storage/journal"
	"github.com/edgereel/edgereel/wallet"
)

// reconcilePlacement makes the registry list the same shards as the key bundle. The registry's
// backup can end before a shard was added.
func (r *run) reconcilePlacement(context.Context) error {
	keys, next := r.newest.Keys, &placement.Placement{Cluster: r.cfg.Cluster}
	if recorded := r.registry.State().Placement(); recorded != nil {
		next = recorded.Clone()
	}
	next.Shards = next.Serving()
	for _, s := range next.Shards {
		if !slices.Contains(keys.Shards, s.ID) {
			return fmt.Errorf("%w: the registry lists shard %d, but the key bundle does not; if the cluster is running, try again", backup.ErrMissingKey, s.ID)
		}
	}
	known := len(next.Shards)
	for _, s := range keys.Added {
		if next.Group(s.ID) == nil {
			next.Shards = append(next.Shards, placement.Shard{ID: s.ID, Home: s.Home, Slots: s.Slots, Voters: r.plan.Voters(0)})
		}
	}
	if len(next.Shards) == known {
		return nil
	}
	next.Seq++
	return r.registerPlacement(next)
}

// walletOwners returns the shard that stores the wallets of each slot.
func (r *run) walletOwners() ([]uint32, error) {
	keys := r.newest.Keys
	var added []placement.Shard
	for _, s := range keys.Added {
		added = append(added, placement.Shard{ID: s.ID, Slots: s.Slots})
	}
	return placement.WalletOwners(slices.DeleteFunc(slices.Clone(keys.Shards), keys.IsAdded), added)
}

// emptyShard stands in for an added shard of which a source has no snapshot. The shard must
// exist, because players who registered later keep their wallet IDs.
func (r *run) emptyShard(from *source, id uint32, journal *journal.Journal) (*consensus.Offline, error) {
	if from.atMS == backup.Latest {
		if err := r.tolerate(fmt.Errorf("%w: shard %d was added and has no snapshot yet; --allow-missing restores its wallets without their money", backup.ErrNoBackup, id)); err != nil {
			return nil, err
		}
	}
	atMS := min(from.atMS, r.newest.chains[backup.Registry].End.RestorePointMS)
	entry := wallet.Entry{Version: 1, Proposer: actor, StampMS: atMS, Ops: []wallet.Op{
		&wallet.Genesis{Meta: r.meta(), Cluster: from.Cluster, Shard: id, Epoch: 1}, &wallet.Clock{Meta: r.meta(), ReadingsMS: []int64{atMS}},
	}}
	if _, err := io.ReadFull(r.cfg.Rand, entry.Salt[:]); err != nil {
		return nil, err
	}
	state := consensus.NewOffline(journal)
	results, err := state.Apply(entry.Encode())
	for _, result := range results {
		if refusal := result.Refusal(); refusal != nil {
			return nil, refusal
		}
	}
	return state, err
}

// checkUnused checks that a shard that is restored empty had no wallet at the requested time.
func (r *run) checkUnused(s *shard) error {
	if s.Undone == 0 {
		return nil
	}
	err := s.newestJournal.Scan(s.ShardSeq+1, s.ShardSeq+s.Undone, func(record journal.Record) error {
		switch result, err := wallet.DecodeResult(record.Result); {
		case err != nil:
			return err
		case result.TimeMS > r.cfg.AtMS:
			return errReachedTime
		case result.Wallet != wallet.ID{}:
			return fmt.Errorf("%w: the shard had wallets from %s on, and its first snapshot is later; `edgereel backup list` shows the restorable ranges", ErrOutOfRange, TimeText(result.TimeMS))
		}
		return nil
	})
	if errors.Is(err, errReachedTime) {
		return nil
	}
	return err
}
