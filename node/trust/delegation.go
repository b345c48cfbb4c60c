package trust

import (
	"iter"
	"strings"
	"time"

	"github.com/edgereel/edgereel/api"
	"github.com/edgereel/edgereel/api/token"
	"github.com/edgereel/edgereel/node/trust/keystore"
)

// The limits of a brand's own administrators. Each token stays in the audit log, and each
// revoked name for a while in the trust record, which all brands share.
const (
	maxTokensPerHour = 100
	maxStaffNames    = 1000
)

// playerTokenLife is the longest time for which a player's token is valid.
const playerTokenLife = 24 * time.Hour

func errOnlyOwnStaff(caller token.Claims) error {
	return api.RefuseWithHint("wrong_role", "Ask an administrator of the cluster.",
		"the token manages only the personal tokens of operator %s, whose holders are %[1]s/NAME", caller.Operator)
}

func errOutranked(holder string) error {
	return api.RefuseWithHint("wrong_role", "Ask someone who has those rights.", "%s has a token with rights that the token of this call lacks", holder)
}

// takesName reports whether a token's holder counts towards its brand's maxStaffNames.
func takesName(t keystore.Issued, now time.Time) bool {
	return t.Tenant == token.TenantBrand && now.Sub(t.Expires) <= keystore.RevocationLife
}

// checkDelegated returns an error unless a brand's administrator may issue a token to a member
// of its staff.
func checkDelegated(caller, claims token.Claims, issued iter.Seq[keystore.Issued], now time.Time) error {
	if !caller.Covers(claims.Roles) {
		return api.RefuseWithHint("wrong_role", "Ask someone who has those rights.",
			"a token with the roles %s cannot issue one with the roles %s", strings.Join(caller.Roles, ", "), strings.Join(claims.Roles, ", "))
	}
	var recent []time.Time
	names := map[string]bool{}
	for t := range issued {
		if !takesName(t, now) || brandOf(t.Holder) != caller.Operator {
			continue
		}
		// The new token would act under that person's name, and use up their rate limit.
		if t.Holder == claims.Holder() && !t.Revoked && t.Expires.After(now) && !caller.Covers(t.Roles) {
			return errOutranked(t.Holder)
		}
		if names[t.Holder] = true; brandOf(t.By) == caller.Operator && now.Sub(t.At).Abs() < time.Hour {
			recent = append(recent, t.At)
		}
	}
	switch {
	case len(names) >= maxStaffNames && !names[claims.Holder()]:
		return api.Refuse("invalid", "an operator can issue tokens under %d names, each of which counts until 90 days after its last token expires: ask an administrator of the cluster", maxStaffNames)
	case len(recent) >= maxTokensPerHour:
		return api.RefuseFor(recent[0].Add(time.Hour).Sub(now), "rate_limited",
			"an operator can issue %d tokens an hour: wait, or ask an administrator of the cluster", maxTokensPerHour)
	}
	return nil
}
