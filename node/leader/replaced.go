package leader

import (
	"context"

	"github.com/edgereel/edgereel/wallet"
)

// CodeClusterReplaced rejects a write after a restored cluster has taken over, or while the
// cluster is behind its own backup (PROTOCOL 46).
const CodeClusterReplaced wallet.Code = "cluster_replaced"

// fenced returns the refusal of all writes, or nil. It is retryable, because the caller must repeat
// a payment or block in the restored cluster.
func (s *Service) fenced() error {
	if s.cfg.ReplacedBy != nil {
		if by := s.cfg.ReplacedBy(); by != "" {
			return &wallet.Refusal{Effect: wallet.NotAppliedRetryable, Code: CodeClusterReplaced, Detail: "this cluster is read-only, because cluster " + by + " has taken over"}
		}
	}
	if s.cfg.Fenced == nil {
		return nil
	}
	return s.cfg.Fenced()
}

// awaitFence is like fenced, but first lets a starting node compare the cluster with its backup.
func (s *Service) awaitFence(ctx context.Context) error {
	if err := s.fenced(); err == nil || s.cfg.AwaitFence == nil {
		return err
	}
	s.cfg.AwaitFence(ctx)
	return s.fenced()
}

// onlyReads reports whether an operation is one by which a caller views a wallet. It judges
// operations instead of requests, so that a new procedure is fenced without being listed.
func onlyReads(op wallet.Op) bool {
	return op.Kind() == wallet.KindRead || op.Kind() == wallet.KindCommitSeed
}
