package leader

import (
	"context"

	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/wallet"
)

// KeyFiles reads the files of the shard's expired idempotency keys.
type KeyFiles interface {
	// Unused returns the keys that are in none of the files.
	Unused(files []wallet.KeyFile, keys []wallet.ID) ([]wallet.ID, error)
}

// checkKeys looks up an operation's keys in the key files, and returns nil if it cannot. It reads
// the disk, so it must run before the operation is queued (PROTOCOL 53).
func (s *Service) checkKeys(op wallet.Op) (check *wallet.KeyCheck) {
	var files []wallet.KeyFile
	s.cfg.Group.View(func(sh *wallet.Shard) { check, files = sh.CheckKeys(op), sh.KeyFiles() })
	if len(files) == 0 || len(check.Unused) == 0 {
		return check
	}
	if s.cfg.KeyFiles == nil {
		return nil
	}
	var err error
	if check.Unused, err = s.cfg.KeyFiles.Unused(files, check.Unused); err != nil {
		return nil // the keeper of the files reports the cause
	}
	return check
}

func uncheckedKeys() error {
	return &wallet.Refusal{Effect: wallet.NotAppliedRetryable, Code: consensus.CodeUnavailable, Detail: "the shard's leader cannot read its expired idempotency keys yet"}
}

// commitKeyed is like commit for an operation whose idempotency key expires. build must return op.
func (s *Service) commitKeyed(ctx context.Context, call *Call, id wallet.ID, op wallet.Op, decide func(*wallet.Shard) (*wallet.Result, error), build func() (wallet.Op, error)) (wallet.Result, error) {
	check, needed := s.checkKeys(op), false
	return s.commit(ctx, call, id, func(sh *wallet.Shard) (*wallet.Result, error) {
		res, err := decide(sh.WithCheck(check))
		if needed = sh.NeedsCheck(op); res == nil && needed && !sh.Covers(check) {
			return nil, uncheckedKeys()
		}
		return res, err
	}, func() (wallet.Op, error) {
		built, err := build()
		if err == nil && needed {
			built = &wallet.CheckedOp{Op: built, Check: *check}
		}
		return built, err
	})
}
