//go:build unix

package e2e

import (
	"crypto/tls"
	"net/http"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/edgereel/edgereel/testkit/tier"
	"github.com/edgereel/edgereel/transport"
	"github.com/edgereel/edgereel/transport/play"
)

func TestTrafficLimits(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	h := startHosts(t)
	h.file = h.readFile()
	roots, err := h.file.Roots()
	h.must(err)
	reload := func(node, traffic string) {
		path := h.path(node, "node.yaml")
		rest, _, _ := strings.Cut(string(readFile(t, path)), "traffic:")
		h.must(os.WriteFile(path, []byte(rest+"traffic:"+traffic+"\n"), 0o600))
		h.ok(h.runAny("node", "reload", "--config", path))
	}
	overTCP := func() http.RoundTripper {
		wire := &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}, ForceAttemptHTTP2: true}
		t.Cleanup(wire.CloseIdleConnections)
		return wire
	}
	// call sends a bad token and returns the status, or 0 if the connection was refused.
	call := func(wire http.RoundTripper, node string) int {
		r, err := http.NewRequestWithContext(t.Context(), http.MethodPost, "https://"+h.address(node)+"/edgereel.v1.PlayerService/ListGames", strings.NewReader("{}"))
		h.must(err)
		r.Header = http.Header{"Content-Type": {"application/json"}, "Authorization": {"Bearer bad"}, "X-Forwarded-For": {"203.0.113.7"}}
		res, err := wire.RoundTrip(r)
		if err != nil {
			return 0
		}
		defer res.Body.Close()
		return res.StatusCode
	}
	_, recommended, _ := strings.Cut(string(readFile(t, "../../../docs/reference/traffic.md")), "```yaml\ntraffic:")
	recommended, _, found := strings.Cut(recommended, "```")
	if !found {
		t.Fatal("the guide recommends no values")
	}
	reload("eu-1", recommended)

	wire := overTCP()
	for _, node := range []string{"eu-1", "us-1"} {
		reload(node, " {trusted_proxies: [127.0.0.0/8], failed_auth_per_second: 0.001, block_after_refusals: 1}")
		if got := [3]int{call(wire, node), call(wire, node), call(wire, node)}; got != [3]int{401, 429, 429} {
			t.Errorf("%s responded with %v", node, got)
		}
		h.awaitLog(node, "blocked a client")
	}
	for _, flags := range [][]string{nil, {"--lift", "203.0.113.7"}} {
		if out := h.ok(h.runAny(append([]string{"cluster", "throttled", "--cluster", h.file.Path}, flags...)...)); strings.Count(out, "203.0.113.7/32") != 2 {
			t.Errorf("with %v: %s", flags, out)
		}
	}
	if again := h.runAny("cluster", "throttled", "--cluster", h.file.Path, "--lift", "203.0.113.7"); again.code != 10 || call(wire, "us-1") != 401 {
		t.Errorf("the block was not lifted: %+v", again)
	}

	quic, err := transport.NewHTTPClient(transport.HTTPConfig{Roots: roots, QUICWait: 5 * time.Second})
	h.must(err)
	defer quic.Close()
	openStream := func() error {
		link, err := quic.DialLink(t.Context(), h.address("eu-1"), transport.ALPNPlay)
		if err != nil {
			return err
		}
		stream, err := play.Open(t.Context(), link, play.ClientConfig{Token: h.file.OperatorToken})
		if err == nil {
			t.Cleanup(stream.Close)
		}
		return err
	}
	h.must(openStream())
	reload("eu-1", " {http_connections_per_address: 1, stream_connections: 1}")
	if openStream() == nil {
		t.Error("a second stream connection was accepted")
	}
	if got := [3]int{call(wire, "eu-1"), call(overTCP(), "eu-1"), call(quic, "eu-1")}; got != [3]int{401, 0, 0} {
		t.Errorf("the open connection, a new TCP one and a new HTTP/3 one got %v", got)
	}
}

func TestLong_BenchOverload(t *testing.T) {
	tier.Long(t)
	var r struct {
		Floods []struct {
			OfferedPerS float64 `json:"offered_per_s"`
			FloodP99MS  float64 `json:"flood_p99_ms"`
		} `json:"floods"`
		Verified int `json:"verified"`
	}
	bench(t, &r, "overload", "--players", "32", "--calls-per-shard", "4", "--seconds", "1", "--rtt", "20")
	if len(r.Floods) != 2 || r.Verified < 6 { // at least one round in each phase
		t.Fatalf("%+v", r)
	}
	for _, f := range r.Floods {
		if f.OfferedPerS <= 0 || f.FloodP99MS <= 0 {
			t.Errorf("%+v", f)
		}
	}
}
