package node_test

import (
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"log/slog"
	"net/http/httptest"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/edgereel/edgereel/api"
	rpc "github.com/edgereel/edgereel/api/edgereel/v1/edgereelv1connect"
	"github.com/edgereel/edgereel/api/signing"
	"github.com/edgereel/edgereel/api/token"
	"github.com/edgereel/edgereel/node/brands"
	"github.com/edgereel/edgereel/node/gateway"
	"github.com/edgereel/edgereel/node/leader"
	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/node/router"
	"github.com/edgereel/edgereel/testkit/tier"
)

// rolePair is a token in the name of acme with one or two roles. Its form is "personal",
// "shared", or "wide" for one that is not limited to the brand.
type rolePair struct {
	form  string
	roles []string
}

func (p rolePair) hasAny(roles ...string) bool {
	return slices.ContainsFunc(roles, func(role string) bool { return slices.Contains(p.roles, role) })
}

// want returns the code with which the table refuses an unsigned call, or "".
func (p rolePair) want(procedure string, policy signing.Policy) string {
	admittedAs := func(role string) bool {
		if role == "auditor" && p.form != "wide" {
			return p.hasAny(role) && allows(procedure, "limited-auditor")
		}
		return p.hasAny(role) && allows(procedure, role)
	}
	switch {
	case !slices.ContainsFunc(p.roles, admittedAs):
		return "wrong_role"
	case procedure == "TrustService/Login", p.hasAny("admin") && (admittedAs("admin") || admittedAs("auditor")):
	case p.form == "wide" && (!p.hasAny("operator") || !allows(procedure, "operator") && !allows(procedure, "limited-auditor")):
	case policy.Required && p.hasAny("operator", "payments", "player-tokens"):
		return "signature_missing"
	case policy.Networks != nil:
		return "wrong_network"
	}
	return ""
}

// rolePairs returns each role alone and with every other role that a token can combine it with.
func rolePairs(t *testing.T, issuer token.Issuer) map[string]rolePair {
	t.Helper()
	pairs, all := map[string]rolePair{}, append(token.BrandRoles(), "admin", "studio")
	for i, first := range all {
		for _, second := range all[i:] {
			roles := slices.Compact([]string{first, second})
			add := func(form, text string, err error) {
				if p := (rolePair{form, roles}); err == nil {
					pairs[text] = p
				} else if !p.hasAny("admin", "studio") {
					t.Fatalf("%v: %v", p, err)
				}
			}
			if first != "studio" { // a studio's staff are not the brand's
				text, err := issuer.Personal("acme", "carla", roles, 0, time.Hour)
				add("personal", text, err)
			}
			text, err := issuer.Brand("acme", roles, 0, time.Hour)
			add("shared", text, err)
			if slices.Contains(gateway.AllRoles(), first) && slices.Contains(gateway.AllRoles(), second) {
				text, err := issuer.Numbered("acme", roles, 1, time.Hour)
				add("wide", text, err)
			}
		}
	}
	return pairs
}

// TestAuthorization_EveryPairOfRoles holds a gateway to the table, under each kind of access
// policy. It has no cluster behind it, because it makes about 50,000 calls.
func TestAuthorization_EveryPairOfRoles(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	key, procedures := newSigningKey(t), schemaProcedures()
	public := key.Public().(ed25519.PublicKey)
	keys := &lone{verifier: token.Verifier{Audience: cluster1, Keys: map[string]ed25519.PublicKey{"k": public}}}
	handler, seen := keys.gateway(t).Handler(), map[string]int{}
	for text, pair := range rolePairs(t, token.Issuer{Key: key, KeyID: "k", Audience: cluster1}) {
		for _, keys.policy = range []signing.Policy{
			{},
			{Required: true, Keys: []signing.Key{{ID: signing.KeyID(public), Public: public}}},
			{Networks: []netip.Prefix{netip.MustParsePrefix("198.51.100.0/24")}},
		} {
			for name, method := range procedures {
				expect := func(caller publicCaller, want string) {
					w, got := httptest.NewRecorder(), ""
					handler.ServeHTTP(w, caller.request(t, "127.0.0.1", name, "{}", method.IsStreamingServer()))
					if found := errorCodeInBody.FindStringSubmatch(w.Body.String()); found != nil {
						got = found[1]
					}
					refused := slices.ContainsFunc([]string{"wrong_", "signature_", "token_", "rate_"}, func(kind string) bool { return strings.HasPrefix(got, kind) })
					if seen[want]++; got != want && (refused || want != "") {
						t.Fatalf("%s by %v under %+v, signed %t: got %q, want %q", name, pair, keys.policy, caller.key != nil, got, want)
					}
				}
				want := pair.want(name, keys.policy)
				if expect(publicCaller{token: text}, want); want == "signature_missing" {
					expect(publicCaller{token: text, key: key}, "")
				}
			}
		}
	}
	if t.Logf("calls by refusal: %v", seen); len(seen) != 4 {
		t.Error("some kind of refusal was never expected")
	}
}

// lone stands in for the cluster behind a gateway.
type lone struct {
	brands.Registry

	slots    *router.SlotMap
	policy   signing.Policy
	verifier token.Verifier
	// text and claims cache the last token, whose verification would take most of the time.
	text   string
	claims token.Claims
}

func (l *lone) Verify(text string) (_ token.Claims, err error) {
	if text != l.text {
		l.text = text
		l.claims, err = l.verifier.Verify(text)
	}
	return l.claims, err
}

func (*lone) Revoked(*token.Claims) bool { return false }
func (*lone) Issuer() *token.Issuer      { return nil }
func (*lone) CatchUp(context.Context)    {}
func (*lone) State() *registry.State     { return registry.NewState() }
func (*lone) Refused(_, _ string)        {}
func (l *lone) Slots() *router.SlotMap   { return l.slots }

func (*lone) Call(context.Context, router.Shard, string, leader.Call, proto.Message) error {
	return api.Refuse("invalid", "there is no shard")
}

func (l *lone) gateway(t *testing.T) *gateway.Gateway {
	t.Helper()
	var err error
	l.slots, err = router.NewSlotMap([]router.Shard{{ID: 1, Home: "eu"}})
	must(t, err)
	return gateway.New(gateway.Config{
		Node: "n", ClusterID: cluster1, Router: l, Keys: l, Metrics: l, Brands: &brands.Store{Registry: l},
		RatePerSecond: 1e6, Burst: 1e6, Now: time.Now, Rand: rand.Reader, Logger: slog.New(slog.DiscardHandler),
		Policy: func(string) signing.Policy { return l.policy },
		Games:  func() []gateway.Game { return nil }, Replica: func(uint32) gateway.Replica { return nil },
		Audit: rpc.UnimplementedAuditServiceHandler{}, Cluster: rpc.UnimplementedClusterServiceHandler{},
		Studio: rpc.UnimplementedStudioServiceHandler{}, Telemetry: rpc.UnimplementedTelemetryServiceHandler{},
		Placement: rpc.UnimplementedPlacementServiceHandler{}, History: rpc.UnimplementedHistoryServiceHandler{},
		Backup: rpc.UnimplementedBackupServiceHandler{}, Upgrade: rpc.UnimplementedUpgradeServiceHandler{},
		Access: rpc.UnimplementedAccessServiceHandler{}, Staff: rpc.UnimplementedStaffServiceHandler{},
		Trust: rpc.UnimplementedTrustServiceHandler{}, Feed: rpc.UnimplementedFeedServiceHandler{},
		Reports: rpc.UnimplementedReportServiceHandler{}, Webhooks: rpc.UnimplementedWebhookServiceHandler{},
	})
}
