package brands

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/registry"
)

// ReserveGrant counts an unsigned grant against its operator's ceiling. The request must name a
// wallet, and be within the ledger's bounds. Call release only if the grant definitely failed.
func (s *Store) ReserveGrant(ctx context.Context, operator string, req *edgereelv1.GrantFreeRoundsRequest, ceilingMinor int64) (release func(), err error) {
	ctx, cancel := context.WithTimeout(ctx, commitTimeout)
	defer cancel()
	key := sha256.Sum256(fmt.Appendf(nil, "%q %q", req.GetWallet(), req.GetGrantId()))
	op := &registry.ReserveGrant{
		Operator: operator, Grant: hex.EncodeToString(key[:]), Currency: req.GetCurrency(),
		StakesMinor: req.GetStakeMinor() * int64(req.GetRounds()), CeilingMinor: ceilingMinor,
	}
	// Checking first keeps a flood of refused requests out of the registry's log.
	s.Registry.CatchUp(ctx)
	if refusal := s.Registry.State().CheckGrant(op, s.Now().UnixMilli()); refusal != nil {
		return nil, overCeiling(refusal)
	}
	res, err := s.Registry.Submit(ctx, registry.Op{Person: "node " + s.Node, ReserveGrant: op})
	if refusal, ok := errors.AsType[*registry.Refusal](err); ok {
		return nil, overCeiling(refusal)
	}
	if err != nil {
		return nil, api.Refuse("registry_unavailable", "the registry did not confirm that the unsigned grant fits under the ceiling")
	}
	return func() {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), commitTimeout)
		defer cancel()
		// If this fails, the grant counts until its reservation expires, which is safe.
		_, _ = s.Registry.Submit(ctx, registry.Op{Person: "node " + s.Node, ReleaseGrant: &registry.ReleaseGrant{Operator: operator, Seq: res.Seq}})
	}, nil
}

func overCeiling(refusal *registry.Refusal) error {
	return api.RefuseWithHint("signature_missing",
		"Grant less, wait until earlier grants are 24 hours old, or ask someone with the brand's signing key to make the grant.",
		"the grant needs a signature: %s", refusal.Text)
}
