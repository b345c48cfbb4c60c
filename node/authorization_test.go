package node_test

import (
	"context"
	"crypto/ed25519"
	"encoding/binary"
	"io"
	"maps"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/edgereel/v1/edgereelv1connect"
	"github.com/edgereel/edgereel/api/signing"
	"github.com/edgereel/edgereel/api/token"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/gateway"
	"github.com/edgereel/edgereel/testkit/loopback"
	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/testkit/tier"
)

// schemaProcedures returns every RPC of the wire schema, by "Service/Method".
func schemaProcedures() map[string]protoreflect.MethodDescriptor {
	all := map[string]protoreflect.MethodDescriptor{}
	protoregistry.GlobalFiles.RangeFilesByPackage("edgereel.v1", func(file protoreflect.FileDescriptor) bool {
		for i := range file.Services().Len() {
			service := file.Services().Get(i)
			for k := range service.Methods().Len() {
				method := service.Methods().Get(k)
				all[string(service.Name()+"/"+method.Name())] = method
			}
		}
		return true
	})
	return all
}

func TestAuthorization_EveryProcedureHasARow(t *testing.T) {
	procedures := schemaProcedures()
	for name := range procedures {
		if permissions[name].allowed == "" {
			t.Errorf("add %s to authorization_table_test.go", name)
		}
		if allows(name, "operator") && !slices.ContainsFunc(slices.Collect(maps.Keys(narrowRoles)), func(role string) bool { return allows(name, role) }) {
			t.Errorf("give %s to one of the narrowRoles", name)
		}
	}
	for name := range permissions {
		if procedures[name] == nil {
			t.Errorf("the schema has no procedure %s", name)
		}
	}
}

// publicCaller is one kind of identity. refusals lists the codes that may reject it.
type publicCaller struct {
	token    string
	key      ed25519.PrivateKey
	refusals string
}

// TestAuthorization calls every public procedure with every kind of identity, at a voter
// and through an edge. The operator acme requires signatures, and rival does not.
func TestAuthorization(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	loopback.Simulate(t, func(t *testing.T) {
		c := newClusterWith(t, func(cfg *config.Config) {
			cfg.Limits.RatePerSecond, cfg.Limits.Burst = 1e6, 1e6
		})
		edge := c.startEdge(t, "edge", func(*config.Config) {})
		ann, bob := c.newPlayer(t, "ann", "eu-west", 1000), c.newPlayer(t, "bob", "eu-west", 0)
		c.newPlayer(t, "cleo", "eu-west", 0)
		fill := strings.NewReplacer("$wallet", ann.wallet, "$session", c.openSession(t, ann, "harbor-lines", "first"))
		callers := c.publicCallers(t, ann, bob)
		c.checkSigningLifecycle(t, callers, edge, ann.wallet)

		// These codes would mean that an allowed call was refused, or never got to its handler.
		stopped := regexp.MustCompile(`^(token_.*|signature_.*|wrong_.*|unknown_(wallet|player|procedure|field)|malformed_request|rate_limited|.*_blocked|internal|unreachable|unresolved)$`)
		procedures := schemaProcedures()
		for _, name := range slices.Sorted(maps.Keys(procedures)) {
			row := permissions[name]
			for who, caller := range callers {
				for place, node := range map[string]int{"a voter": 0, "an edge": edge} {
					code := c.callAs(t, node, caller, name, fill.Replace("{"+row.request+"}"), procedures[name].IsStreamingServer())
					allowed := allows(name, who)
					if allowed && stopped.MatchString(code) || !allowed && !slices.Contains(strings.Fields(caller.refusals), code) {
						t.Errorf("%s by %s at %s: got %s, want allowed = %t", name, who, place, code, allowed)
					}
				}
			}
		}
	})
}

func (c *cluster) publicCallers(t *testing.T, ann, bob player) map[string]publicCaller {
	t.Helper()
	text := func(issued string, err error) string {
		t.Helper()
		must(t, err)
		return issued
	}
	issuer, past, forger := c.issuer(t, cluster1, 0), c.issuer(t, cluster1, -2*time.Hour), c.issuer(t, cluster1, 0)
	forger.Key = newSigningKey(t)
	holder := func(name, role string) string { return text(issuer.Operator(name, []string{role}, time.Hour)) }
	personal := func(name, role string) string {
		return text(issuer.Personal("acme", name, []string{role}, 0, time.Hour))
	}

	trust := edgereelv1connect.NewTrustServiceClient(c.client(0, holder("sre", "admin")))
	poll.Value(t, "issue a token", patience, func(ctx context.Context) (*edgereelv1.IssueTokenResponse, error) {
		return trust.IssueToken(ctx, &edgereelv1.IssueTokenRequest{Holder: "leaver", Roles: []string{"admin"}, TtlSeconds: 3600})
	})
	poll.Value(t, "revoke it", patience, func(ctx context.Context) (*edgereelv1.RevokeResponse, error) { // the registry's leader may be moving
		return trust.Revoke(ctx, &edgereelv1.RevokeRequest{Holder: "leaver"})
	})

	key := newSigningKey(t)
	callers := map[string]publicCaller{
		"none":            {"", nil, "token_missing"},
		"forged":          {text(forger.Operator("acme", gateway.AllRoles(), time.Hour)), key, "token_forged"},
		"other-cluster":   {text(c.issuer(t, "other", 0).Operator("acme", gateway.AllRoles(), time.Hour)), key, "token_wrong_audience"},
		"expired":         {text(past.Operator("acme", gateway.AllRoles(), time.Hour)), key, "token_expired wrong_role"},
		"expired-player":  {text(past.Player("acme", ann.name, ann.wallet, time.Hour)), nil, "token_expired wrong_role"},
		"revoked":         {text(issuer.Operator("leaver", gateway.AllRoles(), time.Hour)), nil, "token_revoked"},
		"player":          {ann.token, nil, "wrong_role"},
		"other-player":    {bob.token, nil, "wrong_role wrong_wallet"},
		"operator":        {holder("acme", "operator"), key, "wrong_role"},
		"staff":           {personal("carla", "operator"), key, "wrong_role"},
		"other-operator":  {holder("rival", "operator"), nil, "wrong_role wrong_operator unknown_wallet unknown_player"},
		"unsigned":        {holder("acme", "operator"), nil, "wrong_role signature_missing"},
		"unsigned-staff":  {personal("carla", "operator"), nil, "wrong_role signature_missing"},
		"wrongly-signed":  {holder("acme", "operator"), forger.Key, "wrong_role signature_mismatch"},
		"auditor":         {holder("lab", "auditor"), nil, "wrong_role"},
		"limited-auditor": {personal("dora", "auditor"), nil, "wrong_role"},
		"studio":          {holder("north", "studio"), nil, "wrong_role"},
		"admin":           {holder("sre", "admin"), nil, "wrong_role"},
		"launch-code":     {holder("acme", "launch"), nil, "wrong_role"},
		"round-link":      {text(issuer.RoundLinkBy(token.Claims{Operator: "acme"}, token.RoundLink{Round: ann.wallet + "-9"}, time.Hour)), nil, "wrong_role"},
		"invited":         {holder("absent", "join"), nil, "wrong_role"},
	}
	for role := range narrowRoles {
		caller := publicCaller{personal(role, role), nil, "wrong_role"}
		if role == "payments" || role == "player-tokens" {
			caller.key = key
		}
		callers[role] = caller
	}
	return callers
}

var errorCodeInBody = regexp.MustCompile(`"message":"(?:not_applied|not_applied_retryable|unknown): (\w+)`)

func (caller publicCaller) request(t *testing.T, address, procedure, body string, streams bool) *http.Request {
	t.Helper()
	path := "/edgereel.v1." + procedure
	header := http.Header{"Content-Type": {"application/json"}}
	if caller.token != "" {
		header.Set("Authorization", "Bearer "+caller.token)
	}
	if caller.key != nil {
		signature, err := signing.Sign(caller.key, signing.Request{Cluster: cluster1, Operator: "acme", Token: caller.token, Path: path, Body: []byte(body)}, time.Now())
		must(t, err)
		header.Set(signing.Header, signature)
	}
	if streams {
		header.Set("Content-Type", "application/connect+json")
		body = string(binary.BigEndian.AppendUint32([]byte{0}, uint32(len(body)))) + body
	}
	req, err := http.NewRequestWithContext(t.Context(), http.MethodPost, "https://"+address+path, strings.NewReader(body))
	must(t, err)
	req.Header = header
	return req
}

// callAs returns the error code of a call, or "ok".
func (c *cluster) callAs(t *testing.T, node int, caller publicCaller, procedure, body string, streams bool) string {
	t.Helper()
	res, err := c.tcp.Do(caller.request(t, c.configs[node].Addresses.Public, procedure, body, streams))
	must(t, err)
	defer res.Body.Close()
	text, err := io.ReadAll(res.Body)
	must(t, err)
	if found := errorCodeInBody.FindSubmatch(text); found != nil {
		return string(found[1])
	}
	if res.StatusCode != http.StatusOK {
		t.Fatalf("%s: status %d without an error code: %s", procedure, res.StatusCode, text)
	}
	return "ok"
}
