package token_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/api/token"
)

// A token that moves money must sign its requests, whichever other role it has.
func TestClaims_MovesMoney(t *testing.T) {
	moves := map[string]bool{
		"operator": true, "payments": true, "player-tokens": true,
		"auditor": false, "support": false, "read-players": false, "protection": false, "promotions": false,
		"reports": false, "settings": false, "access-policy": false, "staff-tokens": false, "admin": false, "studio": false,
	}
	for _, role := range token.BrandRoles() {
		if _, listed := moves[role]; !listed {
			t.Errorf("the test does not say whether the role %s moves money", role)
		}
	}
	for a := range moves {
		for b := range moves {
			if got, want := (token.Claims{Roles: []string{a, b}}).MovesMoney(), moves[a] || moves[b]; got != want {
				t.Errorf("with the roles %s and %s, MovesMoney() = %t, want %t", a, b, got, want)
			}
		}
	}
}

func TestClaims_RolesGrantOnlyTheirPermissions(t *testing.T) {
	combined := map[string]string{
		"operator": "read-players protection payments promotions player-tokens reports settings access-policy",
		"support":  "read-players protection",
	}
	for _, role := range token.BrandRoles() {
		claims := token.Claims{Roles: []string{role}}
		for _, other := range token.BrandRoles() {
			want := role == other || slices.Contains(strings.Fields(combined[role]), other)
			if can, listed := claims.Can(other), slices.Contains(token.RolesWith(other), role); can != want || listed != want {
				t.Errorf("%s grants %s: Can reports %t and RolesWith %t, want %t", role, other, can, listed, want)
			}
			want = want || role == "operator" && other == "support"
			if got := claims.Covers([]string{role, other}); got != want {
				t.Errorf("%s covers %s: %t, want %t", role, other, got, want)
			}
		}
	}
}
