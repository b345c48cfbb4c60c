package doctor

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/edgereel/v1/edgereelv1connect"
	"github.com/edgereel/edgereel/cmd/internal/admin"
	"github.com/edgereel/edgereel/cmd/internal/admin/admintest"
)

// tokenLister lists one token on each page.
type tokenLister struct {
	edgereelv1connect.UnimplementedClusterServiceHandler
	edgereelv1connect.UnimplementedStaffServiceHandler

	tokens []*edgereelv1.IssuedToken
}

func (tokenLister) Status(context.Context, *edgereelv1.StatusRequest) (*edgereelv1.StatusResponse, error) {
	return &edgereelv1.StatusResponse{Node: "a"}, nil
}

func (l tokenLister) ListTokens(_ context.Context, req *edgereelv1.ListTokensRequest) (*edgereelv1.ListTokensResponse, error) {
	at := req.GetAfterNumber()
	return &edgereelv1.ListTokensResponse{Tokens: l.tokens[at : at+1], NextAfterNumber: (at + 1) % uint64(len(l.tokens))}, nil
}

// An upgraded cluster can have such a token from v0.3.0, which did not limit auditors to their brand.
func TestDiagnose_ABrandsTokenThatReadsEveryBrand(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		auditor := []string{"auditor"}
		lister := tokenLister{tokens: []*edgereelv1.IssuedToken{
			{Number: 1, Holder: "acme", NamesBrand: true, Tenant: "cluster", Roles: []string{"admin"}},
			{Number: 2, Holder: "acme", NamesBrand: true, Tenant: "cluster", Roles: auditor, Revoked: true},
			{Number: 3, Holder: "acme", NamesBrand: true, Tenant: "brand", Roles: auditor},
			{Number: 4, Holder: "ann", Tenant: "cluster", Roles: auditor},
			{Number: 5, Holder: "acme", NamesBrand: true, Tenant: "cluster", Roles: auditor},
		}}
		nodes := healthy(t)
		nodes[0].WideTokens, nodes[0].WideTokensErr = readWideTokens(t.Context(), admintest.Nodes{"a": lister}.Connect(t, "admin", "a", admin.Options{}))
		if found := Diagnose(nodes, nil); len(found) != 1 || !strings.HasPrefix(found[0].Says, "token 5 has the name of the brand acme") {
			t.Errorf("got %+v", found)
		}
	})
}
