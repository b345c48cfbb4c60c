package node_test

import (
	"crypto/ed25519"
	"slices"
	"strings"
	"testing"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/edgereel/v1/edgereelv1connect"
	"github.com/edgereel/edgereel/api/token"
	"github.com/edgereel/edgereel/client"
)

func (o *office) trust(token string) edgereelv1connect.TrustServiceClient {
	return edgereelv1connect.NewTrustServiceClient(o.client(0, token))
}

func (o *office) shared(t *testing.T, code, holder string, roles ...string) string {
	t.Helper()
	return returns(t, code, o.trust(o.operator).IssueToken, &edgereelv1.IssueTokenRequest{Holder: holder, Roles: roles, TtlSeconds: 3600}).GetToken()
}

func (o *office) wantLogin(t *testing.T, code string, tokens ...string) {
	t.Helper()
	for _, text := range tokens {
		returns(t, code, o.trust(text).Login, &edgereelv1.LoginRequest{})
	}
}

func (o *office) delegation(t *testing.T) {
	lead := o.hire(t, "acme", "lead", "support,promotions,staff-tokens")
	issue := func(code, operator, subject, role string) string {
		t.Helper()
		return returns(t, code, o.staff(lead).IssuePersonalToken,
			&edgereelv1.IssuePersonalTokenRequest{Operator: operator, Subject: subject, Roles: []string{role}, TtlSeconds: 1 << 30}).GetToken()
	}
	for _, role := range []string{"operator", "auditor", "payments", "player-tokens", "access-policy"} {
		issue("wrong_role", "acme", "carla", role)
	}
	issue("invalid", "acme", "carla", "admin")
	issue("wrong_role", "rival", "carla", "support")
	issue("wrong_role", "acme", "ann", "support") // she has more rights than the lead
	returns(t, "wrong_role", o.staff(lead).IssuePersonalToken, &edgereelv1.IssuePersonalTokenRequest{Studio: "acme", Subject: "carla", Roles: []string{"studio"}, TtlSeconds: 60})

	carla := issue("", "acme", "carla", "read-players")
	own, _ := token.Peek(lead)
	if issued, err := token.Peek(carla); err != nil || issued.Expires.After(own.Expires) {
		t.Errorf("the token lasts until %v, and its issuer's until %v: %v", issued.Expires, own.Expires, err)
	}
	for _, req := range []*edgereelv1.RevokeRequest{
		{Holder: "acme"}, {Holder: "acme/ann"}, {Holder: "rival/bob"}, {Holder: "acme/carla", Tenant: "all"}, {Holder: "acme/x", Unlisted: true}, {Node: "us-east-1"}, {TokenKey: "k"},
	} {
		returns(t, "wrong_role", o.trust(lead).Revoke, req)
	}
	o.wantLogin(t, "", carla)
	for _, want := range []int{1, 0} {
		if ended := returns(t, "", o.trust(lead).Revoke, &edgereelv1.RevokeRequest{Holder: "acme/carla"}).GetTokens(); len(ended) != want {
			t.Errorf("revoked %v, want %d tokens", ended, want)
		}
	}
	o.wantLogin(t, "token_revoked", carla)
	if events := o.events(t, o.operator, &edgereelv1.ReadAuditLogRequest{Operator: "acme", Actor: "acme/lead"}); len(events) != 2 {
		t.Errorf("the brand's log has %q, want the issue and one revocation", events)
	}
	listed := returns(t, "", o.staff(lead).ListTokens, &edgereelv1.ListTokensRequest{}).GetTokens()
	if len(listed) == 0 || slices.ContainsFunc(listed, func(i *edgereelv1.IssuedToken) bool { return !strings.HasPrefix(i.GetHolder(), "acme/") }) {
		t.Errorf("the lead sees %v", listed)
	}
}

func (o *office) namespaces(t *testing.T) {
	o.shared(t, "invalid", "acme", "operator", "studio")
	o.shared(t, "invalid", "acme", "admin", "support")
	o.shared(t, "invalid", "nobody", "support")
	o.shared(t, "invalid", "nobody", "auditor")
	o.shared(t, "invalid", "acme", "studio")
	brand := o.shared(t, "", "acme", "operator", "auditor")
	studio := returns(t, "", o.trust(o.operator).IssueToken, &edgereelv1.IssueTokenRequest{Holder: "acme", Roles: []string{"studio"}, TtlSeconds: 3600, AllStudios: true}).GetToken()
	for _, text := range []string{brand, o.shared(t, "", "acme", "auditor")} {
		c := o.client(0, text)
		listed := returns(t, "", edgereelv1connect.NewBrandServiceClient(c).ListBrands, &edgereelv1.ListBrandsRequest{}).GetBrands()
		feed := returns(t, "", edgereelv1connect.NewFeedServiceClient(c).DescribeFeed, &edgereelv1.DescribeFeedRequest{})
		if len(listed) != 1 || feed.GetOperator() != "acme" {
			t.Errorf("an auditor in the brand's name sees %v and the feed {%v}", listed, feed)
		}
	}
	byAdmin := o.newPlayer(t, "p5", "eu-west", 0)
	byBrand, ask := byAdmin, &edgereelv1.IssuePlayerTokenRequest{Player: "p5", Wallet: byAdmin.wallet, TtlSeconds: 3600}
	byAdmin.token, byBrand.token = returns(t, "", o.as(o.operator).IssuePlayerToken, ask).GetToken(), returns(t, "", o.as(brand).IssuePlayerToken, ask).GetToken()

	sre := o.trust(o.shared(t, "", "sre", "admin"))
	returns(t, "invalid", sre.Revoke, &edgereelv1.RevokeRequest{Holder: "acme"})
	returns(t, "", sre.Revoke, &edgereelv1.RevokeRequest{Holder: "acme", Tenant: "studio"})
	o.wantLogin(t, "token_revoked", studio)
	o.wantLogin(t, "", brand, o.operator)
	returns(t, "", o.plays(0, byBrand).ListGames, &edgereelv1.ListGamesRequest{})

	if ended := returns(t, "", sre.Revoke, &edgereelv1.RevokeRequest{Holder: "acme", Tenant: "brand"}).GetTokens(); len(ended) != 2 {
		t.Errorf("revoked %v, want the brand's two tokens", ended)
	}
	o.wantLogin(t, "token_revoked", brand)
	o.wantLogin(t, "", o.operator, o.ann, o.shared(t, "", "acme", "operator"))
	returns(t, "token_revoked", o.plays(0, byBrand).ListGames, &edgereelv1.ListGamesRequest{})
	returns(t, "", o.plays(0, byAdmin).ListGames, &edgereelv1.ListGamesRequest{})
}

// The Go client must also sign the calls that only the auditor role admits.
func (o *office) secondRole(t *testing.T) {
	lee, policy, key := o.hire(t, "rival", "lee", "operator,auditor"), o.hire(t, "rival", "pat", "access-policy"), newSigningKey(t)
	returns(t, "", edgereelv1connect.NewAccessServiceClient(o.client(0, o.operator)).UpdateAccess,
		&edgereelv1.UpdateAccessRequest{Operator: "rival", AddKeys: publicJWK(key), RequireSignatures: new(true)})
	returns(t, "signature_missing", o.staff(lee).ListTokens, &edgereelv1.ListTokensRequest{})
	signer, err := o.clientAt(t, 0, client.Config{SigningKey: func(string) ed25519.PrivateKey { return key }}).Node(o.configs[0].Node, lee)
	must(t, err)
	returns(t, "", signer.ListTokens, &edgereelv1.ListTokensRequest{})
	returns(t, "signature_missing", edgereelv1connect.NewAccessServiceClient(o.client(0, policy)).UpdateAccess,
		&edgereelv1.UpdateAccessRequest{Revision: 1, RequireSignatures: new(false)})
}
