package leader

import "github.com/edgereel/edgereel/wallet"

// CodeClusterReplaced rejects a write after a restored cluster has taken over (PROTOCOL 46).
const CodeClusterReplaced wallet.Code = "cluster_replaced"

func (s *Service) replacedBy() string {
	if s.cfg.ReplacedBy == nil {
		return ""
	}
	return s.cfg.ReplacedBy()
}

// onlyReads reports whether an operation is one by which a caller views a wallet. It judges
// operations instead of requests, so that a new procedure is fenced without being listed.
func onlyReads(op wallet.Op) bool {
	return op.Kind() == wallet.KindRead || op.Kind() == wallet.KindCommitSeed
}

// replaced is retryable, because the caller must repeat a payment or block in the other cluster.
func (t task) replaced() error {
	return &wallet.Refusal{Effect: wallet.NotAppliedRetryable, Code: CodeClusterReplaced, Detail: "this cluster is read-only, because cluster " + t.replacedBy + " has taken over"}
}
