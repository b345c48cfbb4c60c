package experiment

import (
	"crypto/ed25519"
	"strings"
	"testing"
	"time"

	"github.com/edgereel/edgereel/api/token"
	"github.com/edgereel/edgereel/chaos/faults"
	"github.com/edgereel/edgereel/chaos/scenario"
)

// TestExisting_Admit: only a token that was made for a game day, and lasts for
// this experiment, may break a cluster.
func TestExisting_Admit(t *testing.T) {
	_, key, err := ed25519.GenerateKey(nil)
	if err != nil {
		t.Fatal(err)
	}
	s := &scenario.Scenario{Length: scenario.Duration(time.Minute)}
	for _, tc := range []struct {
		roles []string
		life  time.Duration
		says  string
	}{
		{[]string{"operator", "auditor", faults.Role}, time.Hour, ""},
		{[]string{"operator", "auditor", "admin", "studio"}, time.Hour, "does not have the role chaos"},
		{[]string{faults.Role}, 48 * time.Hour, "expire within 24h"},
		{[]string{faults.Role}, 2 * time.Minute, "may take"},
		{nil, 0, "malformed"},
	} {
		e := Existing{Token: "none"}
		if tc.roles != nil {
			if e.Token, err = (token.Issuer{Key: key, KeyID: "k", Audience: "c"}).Operator("house", tc.roles, tc.life); err != nil {
				t.Fatal(err)
			}
		}
		err := e.admit(s)
		if (err == nil) != (tc.says == "") || err != nil && !strings.Contains(err.Error(), tc.says) {
			t.Errorf("%v for %s: %v", tc.roles, tc.life, err)
		}
	}
}
