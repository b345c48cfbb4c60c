package keystore

import (
	"time"

	"github.com/edgereel/edgereel/node/config"
)

// Invitation allows one host to join the cluster under a given node name.
type Invitation struct {
	Number      uint64 `json:"number"`
	Region      string `json:"region"`
	Role        string `json:"role"`
	Address     string `json:"address"`
	Replaces    string `json:"replaces,omitempty"`
	ExpiresAtMS int64  `json:"expires_at_ms"`
	// UsedBy is the public key of the host that redeemed it.
	UsedBy []byte `json:"used_by,omitempty"`
	// Earlier is a redeemed invitation for the same name whose node has not been
	// admitted yet.
	Earlier *Invitation `json:"earlier,omitempty"`
}

// InvitationLife is the maximum lifetime of a join token.
const InvitationLife = 15 * time.Minute

// Votes reports whether the invited node will be a voter.
func (i Invitation) Votes() bool { return i.Role == string(config.RoleVoter) }

// Used returns the redeemed invitation whose node is waiting to be admitted, or nil.
func (i Invitation) Used() *Invitation {
	if i.UsedBy != nil {
		return &i
	}
	return i.Earlier
}

// Expired reports whether the invitation expired without being redeemed. A redeemed
// invitation does not expire.
func (i Invitation) Expired(now time.Time) bool {
	return i.Used() == nil && now.UnixMilli() >= i.ExpiresAtMS
}
