//go:build unix

package e2e

import (
	"crypto/tls"
	"net/http"
	"os"
	"strings"
	"syscall"
	"testing"

	"github.com/edgereel/edgereel/testkit/tier"
)

func TestReload(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	h := startHosts(t)
	h.file = h.readFile()
	roots, err := h.file.Roots()
	h.must(err)
	wire := &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}, DisableKeepAlives: true}
	call := func() (status int, origin string) {
		r, err := http.NewRequestWithContext(t.Context(), http.MethodPost, "https://"+h.address("eu-1")+"/edgereel.v1.PlayerService/ListGames", strings.NewReader("{}"))
		h.must(err)
		r.Header = http.Header{"Origin": {"https://play.example"}, "Content-Type": {"application/json"}, "Authorization": {"Bearer " + h.file.OperatorToken}}
		res, err := wire.RoundTrip(r)
		h.must(err)
		defer res.Body.Close()
		return res.StatusCode, res.Header.Get("Access-Control-Allow-Origin")
	}
	path := h.path("eu-1", "node.yaml")
	first := string(readFile(t, path)) + "cors: {allowed_origins: [https://play.example]}\n"
	reload := func(more string, flags ...string) result {
		h.must(os.WriteFile(path, []byte(first+more), 0o600))
		return h.runAny(append([]string{"node", "reload", "--config", path}, flags...)...)
	}
	h.refused(reload("limits: {queue: 9}"), "limits.queue cannot change")
	h.refused(reload("telemetry: {log_level: loud}"), "telemetry.log_level")
	if got := h.ok(reload("", "--dry-run")); got != `cors.allowed_origins: [] -> ["https://play.example"]` {
		t.Errorf("the difference is %q", got)
	}
	if _, origin := call(); origin != "" {
		t.Error("a part of a refused file was taken")
	}
	signalPID(t, h.pidOf("eu-1"), syscall.SIGHUP)
	h.awaitLog("eu-1", "the configuration changed")
	h.ok(reload("limits: {rate_per_second: 0.001, burst: 1}\ntelemetry: {log_level: debug}"))
	if status, origin := call(); status != http.StatusOK || origin == "" {
		t.Errorf("the first call gets %d for %q", status, origin)
	}
	if status, _ := call(); status == http.StatusOK {
		t.Error("the new rate does not hold")
	}
	h.end("us-1")
	h.awaitLog("eu-1", `"level":"DEBUG"`)
}
