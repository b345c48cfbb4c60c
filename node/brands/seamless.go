package brands

import (
	"context"
	"errors"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/wallet"
)

// IsSeamless reports whether an operator keeps its players' balances. If the caller expects that,
// it looks further than this node's copy of the registry. s may be nil.
func (s *Store) IsSeamless(ctx context.Context, operator string, expected bool) bool {
	if s == nil {
		return false
	}
	return s.Registered(operator).Seamless() || expected && s.anyCopyHas(ctx, operator, (*wallet.Operator).Seamless)
}

// setSeamless makes a new operator seamless, or lets this cluster call its wallet.
func (s *Store) setSeamless(o *wallet.Operator, req *edgereelv1.SetBrandRequest) error {
	switch {
	case req.GetSeamless() && !req.GetCreate():
		return errors.New("only a new operator can be seamless, because the ledger holds the balances of an existing one")
	case req.GetResumeOutbox() && !o.Seamless():
		return errors.New("the operator is not seamless, so it has no outbox to resume")
	case req.GetResumeOutbox() && s.IsCopy != nil && s.IsCopy():
		return errors.New("this cluster is a test copy, which never calls a casino's wallet; " +
			"if it has replaced the original, first run `edgereel round reveal --promoted-copy`")
	case req.GetResumeOutbox(), req.GetSeamless() && !o.Seamless():
		o.Settings.SeamlessCluster, o.Settings.SeamlessEpoch = s.Cluster, max(o.Settings.SeamlessEpoch, s.areaEpoch())
	}
	return nil
}

func (s *Store) areaEpoch() uint32 {
	if s.AreaEpoch == nil {
		return 0
	}
	return s.AreaEpoch()
}

// holdsOutbox reports whether any shard must not call a seamless operator's wallet.
func (s *Store) holdsOutbox(o *wallet.Operator) bool {
	return o.Seamless() && (o.Settings.SeamlessCluster != s.Cluster || o.Settings.SeamlessEpoch < s.areaEpoch())
}
