package keystore

import (
	"iter"
	"time"

	"github.com/edgereel/edgereel/api/token"
	"github.com/edgereel/edgereel/node/config"
)

// Issued describes a token that the cluster has issued.
type Issued struct {
	Tenant      token.Tenant
	Holder, By  string
	Roles       []string
	Number      uint64
	At, Expires time.Time
	// Revoked is true if the token or its signing key has been revoked.
	Revoked bool
}

// Issued returns the token that `cluster init` issued in the name of the first operator, and
// those of the log, except for a cluster from which this one was recovered.
func (v *View) Issued(operators []config.Operator, log TokenLog) iter.Seq[Issued] {
	return func(yield func(Issued) bool) {
		if len(operators) > 0 {
			for _, t := range v.firstToken(operators[0].ID) {
				if !yield(v.describe(t, "cluster init")) {
					return
				}
			}
		}
		inherited := v.inherited()
		for _, t := range log.tokens {
			if !inherited(t) && !yield(v.describe(t, t.by)) {
				return
			}
		}
	}
}

func (v *View) describe(t issuedToken, by string) Issued {
	return Issued{
		Tenant: t.tenant, Holder: t.holder, By: by, Roles: t.roles, Number: t.number, At: t.logged, Expires: t.end,
		Revoked: v.Record().revokes(t) || v.keyEnded(t.keyID),
	}
}
