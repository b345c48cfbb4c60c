package gateway_test

import (
	"encoding/binary"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/edgereel/edgereel/api"
	"github.com/edgereel/edgereel/api/edgereel/v1/edgereelv1connect"
	"github.com/edgereel/edgereel/api/token"
	"github.com/edgereel/edgereel/node/gateway"
)

// ask calls a procedure, streaming or not, with an empty request, and gives the answer as text.
func (d *door) ask(t *testing.T, path, token string) string {
	t.Helper()
	status, text := d.post(t, strings.TrimPrefix(path, "/edgereel.v1."), token, "{}")
	if status != http.StatusUnsupportedMediaType {
		return text
	}
	r := httptest.NewRequestWithContext(t.Context(), http.MethodPost, path, strings.NewReader(string(binary.BigEndian.AppendUint32([]byte{0}, 2))+"{}"))
	r.Header.Set("Content-Type", "application/connect+json")
	r.Header.Set("Authorization", "Bearer "+token)
	w := httptest.NewRecorder()
	d.handler.ServeHTTP(w, r)
	return w.Body.String()
}

func TestAuthorize_EveryProcedure(t *testing.T) {
	for _, p := range api.Procedures() {
		d := newDoor(t, func(cfg *gateway.Config) {
			cfg.Studio, cfg.RatePerSecond, cfg.Burst = edgereelv1connect.UnimplementedStudioServiceHandler{}, 1e6, 1e6
			cfg.Telemetry = edgereelv1connect.UnimplementedTelemetryServiceHandler{}
			cfg.Placement = edgereelv1connect.UnimplementedPlacementServiceHandler{}
			cfg.History = edgereelv1connect.UnimplementedHistoryServiceHandler{}
			cfg.Backup = edgereelv1connect.UnimplementedBackupServiceHandler{}
			cfg.Upgrade = edgereelv1connect.UnimplementedUpgradeServiceHandler{}
			cfg.Access = edgereelv1connect.UnimplementedAccessServiceHandler{}
			cfg.Staff = edgereelv1connect.UnimplementedStaffServiceHandler{}
			cfg.Trust = edgereelv1connect.UnimplementedTrustServiceHandler{}
			cfg.Feed = edgereelv1connect.UnimplementedFeedServiceHandler{}
			cfg.Reports = edgereelv1connect.UnimplementedReportServiceHandler{}
			cfg.Webhooks = edgereelv1connect.UnimplementedWebhookServiceHandler{}
			withBrands(cfg)
		})
		if text := d.ask(t, p.Path, ""); !strings.Contains(text, "not_applied: token_") || len(d.shards.calls) > 0 {
			t.Errorf("%s by nobody: %s", p.Path, text)
		}
		tokens := map[string]string{token.RolePlayer: d.player(t)}
		for _, role := range append(gateway.AllRoles(), token.RoleJoin, token.RoleLaunch, token.RoleRoundLink) {
			text, err := d.issuer.Operator("acme", []string{role}, time.Hour)
			if err != nil {
				t.Fatal(err)
			}
			tokens[role] = text
		}
		for role, token := range tokens {
			if text := d.ask(t, p.Path, token); strings.Contains(text, "wrong_role") == slices.Contains(p.Roles, role) {
				t.Errorf("%s by a %s: %s", p.Path, role, text)
			}
		}
		d.now = d.now.Add(2 * time.Hour)
		switch text := d.ask(t, p.Path, tokens[p.Roles[0]]); {
		case p.Roles[0] == token.RolePlayer && p.Path != edgereelv1connect.LobbyServiceGetModuleProcedure && p.Path != edgereelv1connect.LobbyServiceGetRulesProcedure &&
			p.Path != edgereelv1connect.LobbyServiceGetJackpotsProcedure &&
			p.Path != edgereelv1connect.LaunchServiceRenewProcedure: // they name no wallet
			if !strings.Contains(text, "wrong_wallet") {
				t.Errorf("%s for no wallet: %s", p.Path, text)
			}
		case strings.Contains(text, "token_expired") == (p.Access == api.Keyed):
			t.Errorf("%s, which is %s, with an expired token: %s", p.Path, p.Access, text)
		}
	}
}
