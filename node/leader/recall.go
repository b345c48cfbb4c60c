package leader

import (
	"context"
	"errors"
	"fmt"

	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/storage"
	"github.com/edgereel/edgereel/wallet"
)

// recall reads the first result of a decided key from the journal: of most keys
// the state knows only the sequence. What is decided is applied before it is
// journaled, so a key found in between has to wait for the journal: a read that
// goes through the log is answered when all before it is there.
func (s *Service) recall(ctx context.Context, id wallet.ID, seq uint64) (wallet.Result, error) {
	res, err := s.recorded(ctx, id, seq)
	if err != nil {
		return wallet.Result{}, fmt.Errorf("read the decided operation %d: %w", seq, err)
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

// record reads a record that the state knows of.
func (s *Service) record(ctx context.Context, id wallet.ID, seq uint64) (*wallet.Record, error) {
	rec, err := s.cfg.Journal.Get(seq)
	if errors.Is(err, storage.ErrNotFound) {
		_, err = s.cfg.Group.Submit(ctx, consensus.Task{
			Wallet: id,
			Prepare: func(context.Context, func(func(*wallet.Shard))) (wallet.Op, *wallet.Result, error) {
				return &wallet.Read{}, nil, nil
			},
		})
		// A read of no wallet is refused, at its place in the log.
		if refusal := (*wallet.Refusal)(nil); err != nil && !errors.As(err, &refusal) {
			// The operation is in the ledger, whatever the read came to.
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

// decidedOp reads the operation that decided a key from the journal.
func (s *Service) decidedOp(ctx context.Context, seq uint64) (wallet.Op, error) {
	rec, err := s.cfg.Journal.Get(seq)
	if err != nil {
		return nil, fmt.Errorf("read the decided operation %d: %w", seq, s.unreadable(ctx, seq, err))
	}
	op, err := wallet.DecodeOp(rec.Input)
	if err != nil {
		return nil, fmt.Errorf("read the decided operation %d: %w", seq, err)
	}
	return op, nil
}

// unreadable is what a caller hears of an error of the journal. An archive that is away
// leaves the call unresolved. Players need not know where it is, so only the log says it.
func (s *Service) unreadable(ctx context.Context, seq uint64, err error) error {
	if !errors.Is(err, storage.ErrArchived) {
		return err
	}
	s.cfg.Logger.ErrorContext(ctx, "a decided operation cannot be answered", "shard", s.cfg.Shard, "shard_seq", seq, "error", err)
	return &consensus.Error{Effect: wallet.Unknown, Code: consensus.CodeUnresolved, Err: storage.ErrArchived}
}
