package trust

import (
	"context"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/encoding/protojson"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/edgereel/v1/edgereelv1connect"
	"github.com/edgereel/edgereel/api/token"
	"github.com/edgereel/edgereel/node/gateway"
	"github.com/edgereel/edgereel/node/trust/keystore"
)

// tokenLister serves ListTokens behind a gateway, which supplies the caller's claims.
type tokenLister struct {
	edgereelv1connect.UnimplementedStaffServiceHandler

	service *Service
}

func (l tokenLister) ListTokens(ctx context.Context, req *edgereelv1.ListTokensRequest) (*edgereelv1.ListTokensResponse, error) {
	return l.service.ListTokens(ctx, req)
}

// A brand, a studio and an administrator can have the same name.
func TestListTokens_ShowsABrandOnlyItsOwn(t *testing.T) {
	c := newTrio(t)
	s := c.nodes["a"]
	names, tokens := map[uint64]string{}, map[string]string{}
	for name, claims := range map[string]token.Claims{
		"backend":   {Operator: "acme", Roles: []string{token.RoleOperator}},
		"auditor":   {Operator: "acme", Roles: []string{token.RoleAuditor}, Limited: true},
		"lead":      {Operator: "acme", Subject: "kim", Roles: []string{token.RoleStaffTokens}},
		"studio":    {Operator: "acme", Roles: []string{token.RoleStudio}},
		"designer":  {Operator: "acme", Subject: "kim", Roles: []string{token.RoleStudio}},
		"admin":     {Operator: "acme", Roles: []string{token.RoleAdmin, token.RoleOperator}},
		"rival":     {Operator: "acme-2", Subject: "kim", Roles: []string{token.RoleAuditor}},
		"regulator": {Operator: "state", Roles: []string{token.RoleAuditor}},
	} {
		e := keystore.Event{By: "root", Action: keystore.ActionIssued, About: keystore.DescribeToken(claims.Holder(), claims.Roles, time.Now().Add(time.Hour))}
		if claims.Tenant() == token.TenantBrand {
			e.Operator = claims.Operator
		}
		c.must(s.change(t.Context(), e, func(v *keystore.View, next *keystore.Record) (err error) {
			names[next.Seq] = name
			tokens[name], err = v.SignToken(claims, next.Seq, time.Hour)
			return err
		}))
	}
	handler := gateway.New(gateway.Config{
		Keys: s.Store, Staff: tokenLister{service: s}, Audit: edgereelv1connect.UnimplementedAuditServiceHandler{}, Cluster: edgereelv1connect.UnimplementedClusterServiceHandler{},
		RatePerSecond: 1000, Burst: 1000, Now: time.Now, Metrics: uncounted{}, Logger: slog.New(slog.DiscardHandler),
	}).Handler()

	// The token of `cluster init` is an administrator's, in the first brand's name.
	names[0] = "initial"
	for _, call := range []struct{ caller, holder, want string }{
		{"auditor", "", "auditor backend lead"},
		{"lead", "", "auditor backend lead"},
		{"lead", "acme", "auditor backend lead"},
		{"lead", "acme/kim", "lead"},
		{"lead", "acme-2", ""},
		{"lead", "state", ""},
		{"rival", "", "rival"},
		{"rival", "acme", ""},
		{"admin", "", "admin auditor backend designer initial lead regulator rival studio"},
		{"regulator", "acme", "admin auditor backend designer initial lead studio"},
		{"regulator", "acme/kim", "designer lead"},
	} {
		req := httptest.NewRequestWithContext(t.Context(), http.MethodPost, edgereelv1connect.StaffServiceListTokensProcedure, strings.NewReader(`{"holder":"`+call.holder+`"}`))
		req.Header.Set("Authorization", "Bearer "+tokens[call.caller])
		req.Header.Set("Content-Type", "application/json")
		response, res := httptest.NewRecorder(), &edgereelv1.ListTokensResponse{}
		if handler.ServeHTTP(response, req); response.Code != http.StatusOK {
			t.Fatalf("%s: status %d, %s", call.caller, response.Code, response.Body)
		}
		c.must(protojson.Unmarshal(response.Body.Bytes(), res))
		var listed []string
		for _, issued := range res.GetTokens() {
			listed = append(listed, names[issued.GetNumber()])
		}
		if slices.Sort(listed); !slices.Equal(listed, strings.Fields(call.want)) {
			t.Errorf("%s sees %q for the holder %q, want %q", call.caller, listed, call.holder, call.want)
		}
	}
}
