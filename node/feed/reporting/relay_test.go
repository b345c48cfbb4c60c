package reporting

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"connectrpc.com/connect/v2"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/edgereel/v1/edgereelv1connect"
	"github.com/edgereel/edgereel/api/reportscope"
	"github.com/edgereel/edgereel/node/config"
)

const testSecret = "the-secret-of-the-analytics-service"

type emptyReports struct {
	edgereelv1connect.UnimplementedReportServiceHandler
}

func (emptyReports) GetRevenue(ctx context.Context, _ *edgereelv1.GetRevenueRequest) (*edgereelv1.GetRevenueResponse, error) {
	info, _ := connect.CallInfoForServerContext(ctx)
	if _, err := reportscope.From(info.RequestHeader(), testSecret); err != nil {
		return nil, api.Refuse("reports_not_configured", "%s", err)
	}
	return &edgereelv1.GetRevenueResponse{}, nil
}

func TestRelay_OverHTTPSWithAChangingSecret(t *testing.T) {
	service := connect.NewServer(api.Effects())
	edgereelv1connect.RegisterReportServiceHandler(service, emptyReports{})
	server := httptest.NewTLSServer(api.Handler(service))
	defer server.Close()
	cfg := config.Analytics{URL: server.URL + "/", SecretFile: filepath.Join(t.TempDir(), "report.secret")}
	open := func() *Relay {
		r := &Relay{Log: slog.New(slog.DiscardHandler)}
		r.Open(cfg)
		t.Cleanup(func() { r.Close() })
		return r
	}
	want := func(r *Relay, code string) {
		t.Helper()
		if _, err := r.GetRevenue(t.Context(), &edgereelv1.GetRevenueRequest{}); api.DetailOf(err).GetCode() != code || code == "" && err != nil {
			t.Errorf("got %v, want %q", err, code)
		}
	}
	trusting, withoutCA := open(), open()
	trusting.transport.TLSClientConfig = server.Client().Transport.(*http.Transport).TLSClientConfig
	want(trusting, "not_here")
	for _, step := range []struct{ secret, code string }{{"short", "not_here"}, {strings.ToUpper(testSecret), "reports_not_configured"}, {testSecret + "\r\n", ""}} {
		if err := os.WriteFile(cfg.SecretFile, []byte(step.secret), 0o600); err != nil {
			t.Fatal(err)
		}
		want(trusting, step.code)
	}
	want(withoutCA, "reports_unavailable")
}

// countingDialer connects to nothing.
type countingDialer struct{ dials atomic.Int32 }

func (d *countingDialer) DialContext(context.Context, string, string) (net.Conn, error) {
	d.dials.Add(1)
	return nil, errors.New("there is no network")
}

func TestRelay_SendsTheSecretInClearOnlyToItsOwnHost(t *testing.T) {
	secretFile := filepath.Join(t.TempDir(), "report.secret")
	if err := os.WriteFile(secretFile, []byte(testSecret), 0o600); err != nil {
		t.Fatal(err)
	}
	for url, sends := range map[string]bool{
		"https://analytics.example": true, "http://127.0.0.1:9480": true, "http://[::1]:9480": true, "http://localhost:9480": true,
		"http://analytics.example": false, "HTTP://192.0.2.5:9480": false, "http://localhost.example": false,
	} {
		dialer := new(countingDialer)
		failing := map[string]bool{}
		r := &Relay{Log: slog.New(slog.DiscardHandler), Dialer: dialer}
		r.Uses = func(what string) func(error) { return func(err error) { failing[what] = err != nil } }
		r.Open(config.Analytics{URL: url, SecretFile: secretFile})
		_, err := r.GetRevenue(t.Context(), &edgereelv1.GetRevenueRequest{})
		refused := api.DetailOf(err).GetCode() == "reports_not_configured"
		dialled := dialer.dials.Load() > 0
		if dialled != sends || refused == sends || failing["cleartext"] == sends {
			t.Errorf("%s: dialled is %t, the metric has %v, and the error is %v", url, dialled, failing, err)
		}
	}
}
