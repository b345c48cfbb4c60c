package keystore

import (
	"time"

	"github.com/edgereel/edgereel/node/config"
)

type Invitation struct {
	Number      uint64 `json:"number"`
	Region      string `json:"region"`
	Role        string `json:"role"`
	Address     string `json:"address"`
	Replaces    string `json:"replaces,omitempty"`
	ExpiresAtMS int64  `json:"expires_at_ms"`
	// UsedBy is the public key of the host that redeemed it.
	UsedBy []byte `json:"used_by,omitempty"`
	// Earlier is a used one of the same name whose node is not admitted yet.
	Earlier *Invitation `json:"earlier,omitempty"`
}

// InvitationLife is the longest that a join token is good for.
const InvitationLife = 15 * time.Minute

func (i Invitation) Votes() bool { return i.Role == string(config.RoleVoter) }

// used is the invitation by which a host has joined and waits to be admitted, or nil.
func (i Invitation) Used() *Invitation {
	if i.UsedBy != nil {
		return &i
	}
	return i.Earlier
}

// lapsed says whether nobody used the invitation in time. A used one stays until its node runs.
func (i Invitation) Expired(now time.Time) bool {
	return i.Used() == nil && now.UnixMilli() >= i.ExpiresAtMS
}
