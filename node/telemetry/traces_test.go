package telemetry_test

import (
	"bytes"
	"encoding/pem"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/node/telemetry"
)

// In these cases, URL stands for the collector, which responds to paths below /wrong with 404.
func TestTraces_StandardVariables(t *testing.T) {
	const endpoint = "OTEL_EXPORTER_OTLP_ENDPOINT=URL "
	for name, c := range map[string]struct {
		environment, endpoint string
		ratio                 float64
		embedded              bool
		// path is where the spans arrive, if anywhere. sent and warning are parts of the request and of the only warning.
		path, sent, warning string
	}{
		"nothing":                {},
		"an endpoint":            {environment: endpoint, path: "/v1/traces", sent: "edgereel"},
		"the traces endpoint":    {environment: endpoint + "OTEL_EXPORTER_OTLP_TRACES_ENDPOINT=URL/Own", path: "/Own"},
		"a base path":            {environment: "OTEL_EXPORTER_OTLP_ENDPOINT=URL/secret", path: "/secret/v1/traces"},
		"a bare traces endpoint": {environment: "OTEL_EXPORTER_OTLP_TRACES_ENDPOINT=URL", path: "/"},
		"the file's endpoint":    {environment: endpoint, endpoint: "URL/file", path: "/file"},
		"a service name":         {environment: "OTEL_SERVICE_NAME=slots", endpoint: "URL", path: "/v1/traces", sent: "slots"},
		"attributes":             {environment: endpoint + "OTEL_RESOURCE_ATTRIBUTES=service.namespace=casino", path: "/v1/traces", sent: "casino"},
		"a header":               {environment: endpoint + "OTEL_EXPORTER_OTLP_HEADERS=authorization=secret", path: "/v1/traces", sent: "secret"},
		"a malformed header":     {environment: endpoint + "OTEL_EXPORTER_OTLP_HEADERS=secret", path: "/v1/traces", warning: "parse headers"},
		"a sampler":              {environment: "OTEL_TRACES_SAMPLER=always_off", endpoint: "URL"},
		"a sampler's argument":   {environment: endpoint + "OTEL_TRACES_SAMPLER=parentbased_traceidratio OTEL_TRACES_SAMPLER_ARG=0"},
		"an unknown sampler":     {environment: endpoint + "OTEL_TRACES_SAMPLER=some", path: "/v1/traces", warning: "unsupported sampler"},
		"the file's ratio":       {environment: endpoint + "OTEL_TRACES_SAMPLER=always_off", ratio: 1, path: "/v1/traces"},
		"a disabled SDK":         {environment: "OTEL_SDK_DISABLED=TRUE", endpoint: "URL", warning: "turns them off"},
		"no exporter":            {environment: endpoint + "OTEL_TRACES_EXPORTER=none"},
		"another exporter":       {environment: endpoint + "OTEL_TRACES_EXPORTER=zipkin", warning: "unsupported exporter"},
		"gRPC":                   {environment: endpoint + "OTEL_EXPORTER_OTLP_PROTOCOL=grpc", path: "/v1/traces", warning: "HTTP port"},
		"no URL":                 {environment: "OTEL_EXPORTER_OTLP_ENDPOINT=collector.invalid:4318", warning: "not a URL"},
		"a CA without TLS":       {environment: endpoint + "OTEL_EXPORTER_OTLP_CERTIFICATE=" + writeCertificate(t), warning: "cannot use TLS"},
		"a failing collector":    {endpoint: "URL/wrong", path: "/wrong", warning: "404"},
		"a drill's scratch node": {environment: endpoint, ratio: 1, embedded: true},
	} {
		t.Run(name, func(t *testing.T) {
			const spans = 3
			requests := make(chan [2]string, spans)
			collector := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				body, _ := io.ReadAll(r.Body)
				requests <- [2]string{r.URL.Path, r.Header.Get("Authorization") + string(body)}
				if r.URL.Path == "/wrong" {
					http.NotFound(w, r)
				}
			}))
			defer collector.Close()
			setOnlyVariables(t, "OTEL_BSP_MAX_EXPORT_BATCH_SIZE=1 "+strings.ReplaceAll(c.environment, "URL", collector.URL))
			var log bytes.Buffer
			tel := newTelemetry(t, telemetry.Config{
				OwnsProcess: !c.embedded, OTLPEndpoint: strings.ReplaceAll(c.endpoint, "URL", collector.URL), TraceRatio: c.ratio, LogOutput: &log,
			})
			for range spans {
				_, span := tel.Tracer.Start(t.Context(), "commit")
				span.End()
			}
			if err := tel.Close(t.Context()); err != nil {
				t.Fatal(err)
			}
			close(requests)
			if got := <-requests; got[0] != c.path || !strings.Contains(got[1], c.sent) {
				t.Errorf("the collector got %q, want %q at %q", got, c.sent, c.path)
			}
			announced := strings.Count(log.String(), `"collector":"`+collector.URL+`"`)
			if c.path != "" && announced != 1 {
				t.Errorf("the log does not name the collector once:\n%s", &log)
			}
			if len(lines(t, &log))-announced != min(len(c.warning), 1) || !strings.Contains(log.String(), c.warning) || strings.Contains(log.String(), "secret") {
				t.Errorf("want the warning %q, got:\n%s", c.warning, &log)
			}
		})
	}
}

func TestTraces_AnHTTPSEndpointOutranksTheInsecureVariable(t *testing.T) {
	keys := make(chan string, 1)
	collector := httptest.NewTLSServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { keys <- r.Header.Get("X-Api-Key") }))
	defer collector.Close()
	setOnlyVariables(t, "OTEL_EXPORTER_OTLP_INSECURE=true OTEL_EXPORTER_OTLP_HEADERS=x-api-key=secret OTEL_EXPORTER_OTLP_ENDPOINT="+collector.URL)
	t.Setenv("OTEL_EXPORTER_OTLP_CERTIFICATE", writeCertificate(t))
	var log bytes.Buffer
	tel := newTelemetry(t, telemetry.Config{OwnsProcess: true, LogOutput: &log})
	_, span := tel.Tracer.Start(t.Context(), "commit")
	span.End()
	if err := tel.Close(t.Context()); err != nil {
		t.Fatal(err)
	}
	close(keys)
	if <-keys != "secret" {
		t.Errorf("nothing arrived over TLS:\n%s", &log)
	}
}

// No span is started, so nothing is sent to these addresses.
func TestTraces_LogTheirCollector(t *testing.T) {
	const otlp, plain, encrypted = "OTEL_TRACES_EXPORTER=otlp ", "http://localhost:4318 default", "https://localhost:4318 default"
	for environment, want := range map[string]string{
		"":                          "",
		"OTEL_TRACES_EXPORTER=none": "",
		otlp:                        plain,
		otlp + "OTEL_EXPORTER_OTLP_PROTOCOL=http/protobuf":                               plain,
		otlp + "OTEL_EXPORTER_OTLP_PROTOCOL=http/json":                                   plain,
		otlp + "OTEL_EXPORTER_OTLP_PROTOCOL=grpc":                                        plain,
		otlp + "OTEL_EXPORTER_OTLP_INSECURE=false":                                       encrypted,
		otlp + "OTEL_EXPORTER_OTLP_CERTIFICATE=" + writeCertificate(t):                   encrypted,
		"OTEL_EXPORTER_OTLP_ENDPOINT=https://ann:secret@a.invalid/secret?key=secret":     "https://a.invalid OTEL_EXPORTER_OTLP_ENDPOINT",
		"OTEL_EXPORTER_OTLP_ENDPOINT=https://a.invalid OTEL_EXPORTER_OTLP_INSECURE=true": "https://a.invalid OTEL_EXPORTER_OTLP_ENDPOINT",
		"OTEL_EXPORTER_OTLP_ENDPOINT=http://a.invalid OTEL_EXPORTER_OTLP_INSECURE=false": "http://a.invalid OTEL_EXPORTER_OTLP_ENDPOINT",
		"OTEL_EXPORTER_OTLP_TRACES_ENDPOINT=ann:secret@a.invalid":                        "",
	} {
		setOnlyVariables(t, environment)
		var log bytes.Buffer
		newTelemetry(t, telemetry.Config{OwnsProcess: true, LogOutput: &log})
		text, got := log.String(), ""
		for _, line := range lines(t, &log) {
			if line["collector"] != nil {
				got += fmt.Sprint(line["collector"], " ", line["set_by"])
			}
		}
		if got != want || strings.Contains(text, "secret") {
			t.Errorf("with %q, want the collector %q, got:\n%s", environment, want, text)
		}
	}
}

// writeCertificate returns the path of a valid PEM file.
func writeCertificate(t *testing.T) string {
	server, path := httptest.NewTLSServer(nil), filepath.Join(t.TempDir(), "ca.pem")
	defer server.Close()
	if err := os.WriteFile(path, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// setOnlyVariables replaces the OTEL_* variables of the environment.
func setOnlyVariables(t *testing.T, assignments string) {
	for _, inherited := range os.Environ() {
		if name, _, _ := strings.Cut(inherited, "="); strings.HasPrefix(name, "OTEL_") {
			t.Setenv(name, "")
		}
	}
	for assignment := range strings.FieldsSeq(assignments) {
		name, value, _ := strings.Cut(assignment, "=")
		t.Setenv(name, value)
	}
}
