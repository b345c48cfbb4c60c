package leader

import (
	"context"
	"errors"

	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/wallet"
)

// maxKeyChecks limits how often a request looks up its keys, if new key files keep overtaking it.
const maxKeyChecks = 3

// checkKeys starts a check and completes it from the key files, or returns nil if it cannot. It
// reads the disk, so it must run before the operation is queued (PROTOCOL 53).
func (s *Service) checkKeys(start func(*wallet.Shard) *wallet.KeyCheck) (check *wallet.KeyCheck) {
	var files []wallet.KeyFile
	s.cfg.Group.View(func(sh *wallet.Shard) { check, files = start(sh), sh.KeyFiles() })
	var err error
	switch {
	case len(files) == 0 || len(check.Unused) == 0:
	case s.cfg.FindKeys != nil:
		err = s.cfg.FindKeys(files, check)
	default:
		return nil
	}
	if err != nil {
		return nil // the keeper of the files reports the cause
	}
	return check
}

const uncheckedDetail = "the shard's leader cannot read its files of idempotency keys yet"

func uncheckedKeys() error {
	return &wallet.Refusal{Effect: wallet.NotAppliedRetryable, Code: consensus.CodeUnavailable, Detail: uncheckedDetail}
}

// commitKeyed is like commit for an operation whose idempotency key expires. build must return op.
func (s *Service) commitKeyed(ctx context.Context, call *Call, id wallet.ID, op wallet.Op, decide func(*wallet.Shard) (*wallet.Result, error), build func() (wallet.Op, error)) (wallet.Result, error) {
	for attempt := 1; ; attempt++ {
		check := s.checkKeys(func(sh *wallet.Shard) *wallet.KeyCheck { return sh.CheckKeys(op) })
		res, err := s.commitChecked(ctx, call, id, op, check, decide, build)
		refusal, refused := errors.AsType[*wallet.Refusal](err)
		if overtaken := refused && check != nil && refusal.Detail == uncheckedDetail; !overtaken || attempt == maxKeyChecks {
			return res, err
		}
	}
}

func (s *Service) commitChecked(ctx context.Context, call *Call, id wallet.ID, op wallet.Op, check *wallet.KeyCheck, decide func(*wallet.Shard) (*wallet.Result, error), build func() (wallet.Op, error)) (wallet.Result, error) {
	needed := false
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
