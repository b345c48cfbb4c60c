package trust

import (
	"context"

	"github.com/edgereel/edgereel/api"
	"github.com/edgereel/edgereel/node/gateway"
	"github.com/edgereel/edgereel/node/trust/keystore"
)

// Retention returns the retention in this node's trust record. It must not be modified.
func (s *Service) Retention() keystore.Retention { return s.Store.View().Record().Retention }

// ChangeRetention commits an edit of the newest retention, together with the audit event that the
// edit returns. edit may run several times.
func (s *Service) ChangeRetention(ctx context.Context, edit func(*keystore.Retention) (keystore.Event, error)) error {
	claims := gateway.ClaimsOf(ctx)
	return s.changeLogged(ctx, func(_ *keystore.View, next *keystore.Record) (none keystore.Event, _ error) {
		if claims.Operator != "" && s.Store.Revoked(&claims) {
			return none, api.Refuse("token_revoked", "an administrator has revoked the token")
		}
		return edit(&next.Retention)
	})
}
