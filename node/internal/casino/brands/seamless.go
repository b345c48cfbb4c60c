package brands

import (
	"context"
	"errors"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/internal/casino/pam"
	"github.com/edgereel/edgereel/wallet"
)

// IsSeamless reports whether an operator keeps its players' balances. If the caller expects that,
// a lagging copy of the registry catches up first. s may be nil.
func (s *Store) IsSeamless(ctx context.Context, operator string, expected bool) bool {
	if s != nil && expected && !s.Registered(operator).Seamless() {
		s.Registry.CatchUp(ctx)
	}
	return s.Registered(operator).Seamless()
}

// setSeamless makes a new operator seamless, or lets this cluster call its wallet. It must run
// after the currencies are set.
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
		o.Settings.SeamlessCluster = s.Cluster
	case !o.Seamless():
		return nil
	}
	for _, c := range o.Currencies() {
		if err := pam.CheckCurrency(c.Currency); err != nil {
			return err
		}
	}
	return nil
}
