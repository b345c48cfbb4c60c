package restore

import (
	"errors"
	"fmt"
	"io"

	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/node/backup"
	"github.com/edgereel/edgereel/storage/journal"
	"github.com/edgereel/edgereel/wallet"
)

// actor is recorded in the journal for the operations that a restore adds.
const actor = "restore"

// shard is one shard during a restore.
type shard struct {
	ShardResult

	state   *consensus.Offline
	journal *journal.Journal
	// newest and newestJournal are the end of the backup. They are the same as state and
	// journal unless the restore stops at a time.
	newest        *wallet.Shard
	newestJournal *journal.Journal

	checkedPlayers int
	// relatedCalls holds the payments and decisions of this shard in related clusters.
	relatedCalls []relatedCall
	// refusedDecisions holds those that the blocks of the restored time have refused.
	refusedDecisions [][]wallet.Op
	// undoneBlocks holds the undone blocks and unblocks of each wallet.
	undoneBlocks map[wallet.ID]wallet.BlockRequests
	// endedEpoch is the epoch of ShardSeq, in the restore of an area.
	endedEpoch uint32
}

func (s *shard) close() (err error) {
	if s.newestJournal != nil && s.newestJournal != s.journal {
		err = s.newestJournal.Close()
	}
	if s.journal != nil {
		err = errors.Join(err, s.journal.Close())
	}
	s.journal, s.newestJournal = nil, nil
	return err
}

// checkStop checks that the backup's journal continues from the restored hash. No
// manifest records that hash if the restore stopped within an object.
func (s *shard) checkStop() error {
	want := s.newest.Head().Hash
	if s.Undone > 0 {
		next, err := s.newestJournal.Get(s.ShardSeq + 1)
		if isAbsent(err) {
			return nil // the missing segment has been reported
		}
		if err != nil {
			return err
		}
		want = next.Prev
	}
	if want.String() != s.Hash {
		return fmt.Errorf("%w: sequence %d was replayed with hash %s, but the journal has %s", backup.ErrChainMismatch, s.ShardSeq, s.Hash, want)
	}
	return nil
}

// isAbsent reports whether a record could not be read because its segment is missing.
func isAbsent(err error) bool {
	_, missing := errors.AsType[*journal.MissingError](err)
	return missing
}

// apply adds operations to a shard, and fails if one is refused. Their idempotency keys are either
// made up, or were first used after the restored position.
func (r *run) apply(s *shard, ops ...wallet.Op) error {
	for _, op := range ops {
		entry := wallet.Entry{Version: s.state.Shard.Head().Version, Proposer: actor, Ops: []wallet.Op{s.state.Shard.WithNewKeys(op)}}
		if _, err := io.ReadFull(r.cfg.Rand, entry.Salt[:]); err != nil {
			return err
		}
		results, err := s.state.Apply(entry.Encode())
		if err == nil && results[0].Refusal() != nil {
			err = results[0].Refusal()
		}
		if err != nil {
			return fmt.Errorf("apply %s in the new epoch: %w", op.Kind(), err)
		}
	}
	return nil
}

// readOp returns the operation of a journal record, or nil if its segment is missing.
func readOp(journal *journal.Journal, seq uint64) (wallet.Op, error) {
	record, err := journal.Get(seq)
	if isAbsent(err) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	return wallet.DecodeOp(record.Input)
}
