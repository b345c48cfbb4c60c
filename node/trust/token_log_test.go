package trust

import (
	"log/slog"
	"maps"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/edgereel/edgereel/api/edgereel/v1/edgereelv1connect"
	"github.com/edgereel/edgereel/api/token"
	"github.com/edgereel/edgereel/node/gateway"
	"github.com/edgereel/edgereel/node/trust/keystore"
)

// With many brands, the trust record's own events no longer reach back to the oldest valid token.
func TestTokens_OutlastTheRecordsEvents(t *testing.T) {
	c := newTrio(t)
	c.issue("ann", 40*day, "admin")
	c.issue("bob", 400*day, "auditor")
	c.edit(func(next *keystore.Record) { next.Log = nil })
	s := c.nodes["b"]
	c.must(s.readTokens(t.Context()))
	if got := daysLeftIn(s.Store)["admin"]; got != 40 {
		t.Errorf("an administrator's token expires in %d days, want 40", got)
	}
	c.rotate(keystore.KindTokens)
	former := c.view("b").Record().Find(keystore.KindTokens, keystore.Former)
	if left := time.Until(time.UnixMilli(former.ExpiresAtMS)).Round(day); left != 400*day {
		t.Errorf("the former key is accepted for %v, want 400 days", left)
	}
}

func TestRevoke_DropsTheRevocationsOfStaffWhoLeftLongAgo(t *testing.T) {
	c := newTrio(t)
	s := c.nodes["a"]
	handler := gateway.New(gateway.Config{
		Keys: s.Store, Trust: s, Audit: edgereelv1connect.UnimplementedAuditServiceHandler{}, Cluster: edgereelv1connect.UnimplementedClusterServiceHandler{},
		RatePerSecond: 1000, Burst: 1000, Now: s.Store.Now, Metrics: uncounted{}, Logger: slog.New(slog.DiscardHandler),
	}).Handler()
	for _, step := range []struct {
		after        time.Duration
		leaver, want string
	}{{0, "ann", "ann"}, {45 * day, "bob", "ann bob"}, {44 * day, "cy", "ann bob cy"}, {2 * day, "di", "bob cy di"}} {
		for end := c.passed + step.after; c.passed < end; c.work() { // the nodes renew their certificates
			c.passed += day
		}
		holder := "acme/" + step.leaver
		e := keystore.Event{Operator: "acme", Action: keystore.ActionIssued, About: keystore.DescribeToken(holder, []string{token.RoleSupport}, s.Store.Now().Add(time.Hour))}
		var admin string
		c.must(s.change(t.Context(), e, func(v *keystore.View, next *keystore.Record) (err error) {
			admin, err = v.SignToken(token.Claims{Operator: "root", Roles: []string{token.RoleAdmin}}, next.Seq, time.Hour)
			return err
		}))
		body := strings.NewReader(`{"holder":"` + holder + `","tenant":"brand","person":"root"}`)
		req, response := httptest.NewRequestWithContext(t.Context(), http.MethodPost, edgereelv1connect.TrustServiceRevokeProcedure, body), httptest.NewRecorder()
		req.Header.Set("Authorization", "Bearer "+admin)
		req.Header.Set("Content-Type", "application/json")
		if handler.ServeHTTP(response, req); response.Code != http.StatusOK {
			t.Fatalf("%s: status %d, %s", holder, response.Code, response.Body)
		}
		revoked := strings.Join(slices.Sorted(maps.Keys(c.view("a").Record().Holders)), " ")
		if got := strings.ReplaceAll(revoked, "brand\tacme/", ""); got != step.want {
			t.Errorf("after %v, the record revokes %q, want %q", c.passed, got, step.want)
		}
	}
}
