package leader

import (
	"time"

	"github.com/edgereel/edgereel/wallet"
)

// ledgerNow returns the time with which to compare the ledger's timestamps. Shard time alone lags
// on an idle shard, and cluster time alone after the clocks were set back.
func (s *Service) ledgerNow() time.Time {
	ms := s.cfg.ClusterNow().UnixMilli()
	s.cfg.Group.View(func(sh *wallet.Shard) { ms = max(ms, sh.Head().TimeMS) })
	return time.UnixMilli(ms)
}
