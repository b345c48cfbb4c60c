package trust

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/edgereel/edgereel/api"
	"github.com/edgereel/edgereel/api/token"
	"github.com/edgereel/edgereel/node/trust/keystore"
)

func TestCheckDelegated_Quotas(t *testing.T) {
	now, roles := time.Now(), []string{token.RoleSupport}
	for _, c := range []struct {
		earlier           int
		age               time.Duration
		by, subject, want string
	}{
		{99, 0, "acme/lead", "new", ""},
		{100, 0, "acme/other", "new", "rate_limited"},
		{100, 0, "admin:acme", "new", ""},
		{999, time.Hour, "acme/lead", "new", ""},
		{1000, time.Hour, "acme/lead", "new", "invalid"},
		{1000, time.Hour, "acme/lead", "7", ""},
		{1000, 90 * day, "acme/lead", "new", "invalid"},
		{1000, 91 * day, "acme/lead", "new", ""},
	} {
		issued := make([]keystore.Issued, c.earlier)
		for i := range issued {
			issued[i] = keystore.Issued{Tenant: token.TenantBrand, Holder: fmt.Sprint("acme/", i), By: c.by, At: now.Add(-c.age), Expires: now.Add(time.Hour - c.age)}
		}
		err := checkDelegated(token.Claims{Operator: "acme", Roles: roles}, token.Claims{Operator: "acme", Subject: c.subject, Roles: roles}, slices.Values(issued), now)
		if api.DetailOf(err).GetCode() != c.want {
			t.Errorf("%+v: %v", c, err)
		}
	}
}
