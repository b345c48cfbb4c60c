package leader

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"

	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/storage"
	"github.com/edgereel/edgereel/storage/journal"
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
	if errors.Is(err, journal.ErrNotFound) {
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

// codeWrittenOff means that a response needs a journal record that is lost for good.
const codeWrittenOff wallet.Code = "written_off"

// isGap reports whether err means that this node cannot read a committed record.
func isGap(err error) bool {
	var missing *journal.MissingError
	return errors.As(err, &missing) || errors.Is(err, journal.ErrArchived) || storage.IsDamage(err) || errors.Is(err, fs.ErrNotExist) || errors.Is(err, io.EOF)
}

// unreadable converts a journal read error to an error for the client. The record may be
// the caller's own operation, so the effect is never "not applied" (PROTOCOL 6). File
// names and the archive's location are logged but not shown to players.
func (s *Service) unreadable(ctx context.Context, seq uint64, err error) error {
	var missing *journal.MissingError
	switch {
	case !isGap(err):
		return err
	case errors.As(err, &missing) && missing.WrittenOff:
		return &wallet.Refusal{Effect: wallet.Unknown, Code: codeWrittenOff, Detail: missing.Error()}
	case missing != nil && missing.Pruned:
		return &prunedError{&wallet.Refusal{Effect: wallet.Unknown, Code: wallet.CodeKeyExpired, Detail: missing.Error()}, missing}
	case missing != nil:
		err = missing
	case errors.Is(err, journal.ErrArchived):
		s.cfg.Logger.ErrorContext(ctx, "cannot read a committed operation from the archive", "shard", s.cfg.Shard, "shard_seq", seq, "error", err)
		err = journal.ErrArchived
	default:
		s.cfg.Logger.ErrorContext(ctx, "cannot read a committed operation from the journal", "shard", s.cfg.Shard, "shard_seq", seq, "error", err)
		err = fmt.Errorf("the journal of shard %d is corrupt or missing at or after sequence %d", s.cfg.Shard, seq)
	}
	return &consensus.Error{Effect: wallet.Unknown, Code: consensus.CodeUnresolved, Err: err}
}

// prunedError is the refusal for a record that has been pruned. It also satisfies [journal.IsPruned].
type prunedError struct {
	refusal *wallet.Refusal
	cause   *journal.MissingError
}

func (e *prunedError) Error() string   { return e.refusal.Error() }
func (e *prunedError) Unwrap() []error { return []error{e.refusal, e.cause} }
