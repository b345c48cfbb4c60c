package token

import "slices"

// The permissions at one brand. Each is also a role that grants only itself.
const (
	// RoleReadPlayers may read wallets, statements, rounds, blocks, limits and grants.
	RoleReadPlayers = "read-players"
	// RoleProtection may block, limit and sign out players, and freeze rounds.
	RoleProtection = "protection"
	// RolePayments may open wallets, make and approve payments, resolve rounds, and erase players.
	RolePayments = "payments"
	// RolePromotions may grant and cancel free rounds.
	RolePromotions = "promotions"
	// RolePlayerTokens may open wallets, launch games and issue players' tokens. Its holder
	// can therefore stake any player's money.
	RolePlayerTokens = "player-tokens"
	// RoleReports may read the financial reports and the webhooks' logs, and follow the feed.
	RoleReports = "reports"
	// RoleSettings may change the catalogue and the brand's other settings, and operate its webhooks.
	RoleSettings = "settings"
	// RoleAccessPolicy may change the signing keys and the allowed networks.
	RoleAccessPolicy = "access-policy"
	// RoleStaffTokens may issue and revoke personal tokens with no more rights than its holder's.
	RoleStaffTokens = "staff-tokens"
)

// RoleSupport combines [RoleReadPlayers] and [RoleProtection].
const RoleSupport = "support"

var (
	// combinedRoles lists the permissions of the roles that have several.
	combinedRoles = map[string][]string{
		RoleOperator: {RoleReadPlayers, RoleProtection, RolePayments, RolePromotions, RolePlayerTokens, RoleReports, RoleSettings, RoleAccessPolicy},
		RoleSupport:  {RoleReadPlayers, RoleProtection},
	}
	brandRoles = slices.Concat([]string{RoleOperator, RoleAuditor, RoleSupport}, combinedRoles[RoleOperator], []string{RoleStaffTokens})
)

// BrandRoles returns the roles that a brand's token can have.
func BrandRoles() []string { return slices.Clone(brandRoles) }

// RolesWith returns the roles that grant at least one of the permissions.
func RolesWith(permissions ...string) []string {
	return slices.DeleteFunc(BrandRoles(), func(role string) bool {
		return !slices.ContainsFunc(permissions, Claims{Roles: []string{role}}.Can)
	})
}

// Can reports whether one of the token's roles grants the permission.
func (c Claims) Can(permission string) bool {
	return slices.ContainsFunc(c.Roles, func(role string) bool {
		return role == permission || slices.Contains(combinedRoles[role], permission)
	})
}

// Covers reports whether the token has every right that the roles grant.
func (c Claims) Covers(roles []string) bool {
	return !slices.ContainsFunc(roles, func(role string) bool {
		if permissions := combinedRoles[role]; permissions != nil {
			return !c.Covers(permissions)
		}
		return !c.Can(role)
	})
}

// MovesMoney reports whether the token can make payments or stake players' money. If its brand
// requires signatures, such a token must sign all its requests. Other tokens must sign only grants
// and money freezes.
func (c Claims) MovesMoney() bool { return c.Can(RolePayments) || c.Can(RolePlayerTokens) }

func areBrandRoles(roles []string) bool {
	return len(roles) > 0 && !slices.ContainsFunc(roles, func(role string) bool { return !slices.Contains(brandRoles, role) })
}
