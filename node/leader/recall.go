package leader

import (
	"context"
	"errors"
	"fmt"

	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/storage"
	"github.com/edgereel/edgereel/wallet"
)

// recall reads the original result of a committed operation from the journal. For most
// idempotency keys, the in-memory state keeps only the operation's sequence number.
func (s *Service) recall(ctx context.Context, id wallet.ID, seq uint64) (wallet.Result, error) {
	res, err := s.recorded(ctx, id, seq)
	if err != nil {
		return wallet.Result{}, fmt.Errorf("read the committed operation %d: %w", seq, err)
	}
	return *res, nil
}

func (s *Service) recorded(ctx context.Context, id wallet.ID, seq uint64) (*wallet.Result, error) {
	rec, err := s.record(ctx, id, seq)
	if err != nil {
		return nil, err
	}
	return rec.Recalled()
}

// record reads the journal record of an applied operation. Operations are applied
// before they are journaled, so the record may be missing briefly. In that case, the
// method waits for the journal to catch up by committing an empty read, and then tries
// again.
func (s *Service) record(ctx context.Context, id wallet.ID, seq uint64) (*wallet.Record, error) {
	rec, err := s.cfg.Journal.Get(seq)
	if errors.Is(err, storage.ErrNotFound) {
		_, err = s.cfg.Group.Submit(ctx, consensus.Task{
			Wallet: id,
			Prepare: func(context.Context, func(func(*wallet.Shard))) (wallet.Op, *wallet.Result, error) {
				return &wallet.Read{}, nil, nil
			},
		})
		// The read names no wallet, so a refusal is expected. It still works as a
		// barrier, because it is refused only after passing through the Raft log.
		if refusal := (*wallet.Refusal)(nil); err != nil && !errors.As(err, &refusal) {
			// The original operation is committed, so do not report "not applied".
			return nil, &consensus.Error{Effect: wallet.Unknown, Code: consensus.CodeUnresolved, Err: fmt.Errorf("wait for the journal: %w", err)}
		}
		rec, err = s.cfg.Journal.Get(seq)
	}
	if err != nil {
		return nil, s.unreadable(ctx, seq, err)
	}
	kept := consensus.WalletRecord(rec)
	return &kept, nil
}

// decidedOp reads a committed operation from the journal.
func (s *Service) decidedOp(ctx context.Context, seq uint64) (wallet.Op, error) {
	rec, err := s.cfg.Journal.Get(seq)
	if err != nil {
		return nil, fmt.Errorf("read the committed operation %d: %w", seq, s.unreadable(ctx, seq, err))
	}
	op, err := wallet.DecodeOp(rec.Input)
	if err != nil {
		return nil, fmt.Errorf("read the committed operation %d: %w", seq, err)
	}
	return op, nil
}

// unreadable converts a journal read error to an error for the client. If the archive
// of old journal segments is unavailable, the error reports the call's outcome as
// unknown. The archive's location is logged but not shown to players.
func (s *Service) unreadable(ctx context.Context, seq uint64, err error) error {
	if !errors.Is(err, storage.ErrArchived) {
		return err
	}
	s.cfg.Logger.ErrorContext(ctx, "cannot read a committed operation from the archive", "shard", s.cfg.Shard, "shard_seq", seq, "error", err)
	return &consensus.Error{Effect: wallet.Unknown, Code: consensus.CodeUnresolved, Err: storage.ErrArchived}
}
