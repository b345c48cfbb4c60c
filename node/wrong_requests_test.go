package node_test

import (
	"bytes"
	"crypto/tls"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"net/http"
	"net/url"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/gateway"
	"github.com/edgereel/edgereel/testkit/loopback"
	"github.com/edgereel/edgereel/transport"
	"github.com/edgereel/edgereel/transport/sockets"
)

// request is an HTTP request before something is made wrong with it. The values of fields
// are as they stand in JSON.
type request struct {
	method, path string
	body         []byte // nil is what fields say
	fields       map[string]string
	header       http.Header
}

// wrong is a way to make a request wrong, with the statuses that it may be told.
type wrong struct {
	name   string
	make   func(r *rand.Rand, q *request)
	status []int
}

func pick[T any](r *rand.Rand, of ...T) T { return of[r.IntN(len(of))] }

// anyField takes one of the fields whose value is a text, or one of those that are integers.
func (q *request) anyField(r *rand.Rand, integer bool) string {
	var names []string
	for _, name := range slices.Sorted(maps.Keys(q.fields)) {
		if strings.HasSuffix(name, "_minor") || name == "step" || name == "ttl_seconds" {
			if integer {
				names = append(names, name)
			}
		} else if !integer {
			names = append(names, name)
		}
	}
	return names[r.IntN(len(names))]
}

func (q *request) json() string {
	var parts []string
	for _, name := range slices.Sorted(maps.Keys(q.fields)) {
		parts = append(parts, fmt.Sprintf("%q:%s", name, q.fields[name]))
	}
	return "{" + strings.Join(parts, ",") + "}"
}

// wrongs are all ways. The foreign token is one of another cluster.
func wrongs(foreign string) []wrong {
	header := func(name string, values ...string) func(*rand.Rand, *request) {
		return func(r *rand.Rand, q *request) { q.header.Set(name, values[r.IntN(len(values))]) }
	}
	body := func(change func(r *rand.Rand, text string) string) func(*rand.Rand, *request) {
		return func(r *rand.Rand, q *request) { q.body = []byte(change(r, q.json())) }
	}
	large := func(r *rand.Rand, text string) string {
		return text + strings.Repeat(" ", pick(r, 64<<10, 100<<10, 1<<20, 5<<20))
	}
	return []wrong{
		{"method", func(r *rand.Rand, q *request) {
			q.method = pick(r, "GET", "HEAD", "PUT", "DELETE", "PATCH", "OPTIONS", "SPIN")
		}, []int{405}},
		{"path", func(r *rand.Rand, q *request) {
			service, procedure, _ := strings.Cut(q.path[1:], "/")
			q.path = pick(r, "/", "/"+service, "/"+service+"/", q.path+"/", q.path+"/x", "/"+q.path, "/x/.."+q.path, "/./"+q.path, q.path+"%2f", "/"+service+"//"+procedure,
				strings.ToLower(q.path), "/"+service+"/Steal", "/casino.v1.Other/Call", "/%ff/%00", "/"+strings.Repeat("a", 4000))
		}, []int{404, 501}},
		{"content type", header("Content-Type", "", "text/plain", "application/x-www-form-urlencoded", "application/jsonp", "json", ";;", "application/xml; charset=utf-8",
			"application/json; charset=latin1", "application/connect+json", "application/connect+proto", "application/connect+xml", "multipart/form-data; boundary=x"), []int{415}},
		{"encoding", header("Content-Encoding", "br", "zstd", "x", "gzip"), []int{400, 415}},
		{"timeout", header("Connect-Timeout-Ms", "soon", "-5", "1.5", "99999999999999999999"), []int{400}},
		{"version", header("Connect-Protocol-Version", "2", "x"), []int{400}},
		{"cut text", body(func(r *rand.Rand, text string) string { return text[:r.IntN(len(text))] }), []int{400}},
		{"text behind it", body(func(r *rand.Rand, text string) string { return text + pick(r, "{}", "x", "]", "\x00", ",") }), []int{400}},
		{"no object", body(func(r *rand.Rand, _ string) string {
			return pick(r, "null ,", "[]", "5", `"x"`, "true", "\xff\xfe", strings.Repeat("[", 20_000), strings.Repeat(`{"wallet":`, 6_000))
		}), []int{400}},
		{"changed byte", body(func(r *rand.Rand, text string) string {
			changed := []byte(text)
			changed[r.IntN(len(changed))] = pick(r, byte(0), 0x1f, 0xff)
			return string(changed)
		}), []int{400}},
		{"too large", body(large), []int{413}},
		{"unknown field", func(r *rand.Rand, q *request) { q.fields[pick(r, "nope", "Wallet", "", "amount", "é")] = "1" }, []int{400}},
		{"text of another type", func(r *rand.Rand, q *request) {
			q.fields[q.anyField(r, false)] = pick(r, "5", "true", "[]", "{}", `["x"]`, "1.5", `"\ud800"`)
		}, []int{400}},
		{"integer of another type", func(r *rand.Rand, q *request) {
			q.fields[q.anyField(r, true)] = pick(r, `"ten"`, `""`, "true", "[]", "{}", "[5]", "1.5", `"1.5"`, "10.00", `"10.00"`, "1e2", `"1e2"`, `" 5"`, `"5 "`, `"0x10"`, `"+5"`, "1e400",
				"9223372036854775808123", `"99999999999999999999"`, `"1,000"`, `"1_000"`, `"٣"`, "NaN")
		}, []int{400}},
		{"token", func(r *rand.Rand, q *request) {
			good := q.header.Get("Authorization")
			q.header.Set("Authorization", pick(r, "", "Bearer", "Bearer ", "Basic YTpi", good[len("Bearer "):], good[:r.IntN(len(good)-1)], good+"x", good+" x", "Bearer "+foreign,
				strings.Replace(good, ".", "", 1), "Bearer "+strings.Repeat("a.", 2000), "Bearer \xff"))
		}, []int{401}},
	}
}

// TestPublic_WrongRequests: whatever a node is sent over HTTP, its answer is one of ours,
// with the status that HTTP libraries expect. One of two things that are wrong is named.
func TestPublic_WrongRequests(t *testing.T) {
	loopback.Simulate(t, func(t *testing.T) {
		l := newLoner(t)
		l.cfg.Limits.RatePerSecond, l.cfg.Limits.Burst = 1e6, 1e6
		n, _, err := l.start(t, l.cfg)
		must(t, err)
		defer func() { must(t, n.Close()) }()
		l.ready(t, n)
		operator, err := l.issuer(t, cluster1, 0).Operator("acme", gateway.AllRoles(), time.Hour)
		must(t, err)
		const wallet = "01000000000000000000000000000000"
		player, err := l.issuer(t, cluster1, 0).Player("acme", "ann", wallet, time.Hour)
		must(t, err)
		foreign, err := l.issuer(t, "elsewhere", 0).Operator("acme", gateway.AllRoles(), time.Hour)
		must(t, err)
		ways := l.ways(t, l.cfg)

		good := func(r *rand.Rand) *request {
			q := &request{method: http.MethodPost, header: http.Header{"Content-Type": {"application/json"}, "Authorization": {"Bearer " + operator}}}
			switch r.IntN(3) {
			case 0:
				q.path = "/edgereel.v1.PlayerService/Play"
				q.fields = map[string]string{"wallet": `"` + wallet + `"`, "session": `"` + wallet + `-1"`, "step": `"1"`, "mode": `"base"`, "stake_minor": "5"}
				q.header.Set("Authorization", "Bearer "+player)
			case 1:
				q.path = "/edgereel.v1.OperatorService/Deposit"
				q.fields = map[string]string{"wallet": `"` + wallet + `"`, "transaction_id": `"t"`, "amount_minor": `"5"`, "currency": `"EUR"`}
			case 2:
				q.path = "/edgereel.v1.OperatorService/IssuePlayerToken"
				q.fields = map[string]string{"wallet": `"` + wallet + `"`, "player": `"ann"`, "ttl_seconds": "60"}
			}
			return q
		}
		all := wrongs(foreign)
		for seed := range uint64(600) {
			r := rand.New(rand.NewPCG(seed, 1))
			q := good(r)
			first := all[int(seed)%len(all)]
			first.make(r, q)
			name, status := first.name, first.status
			if second := all[r.IntN(len(all))]; seed%3 == 2 && second.name != first.name {
				second.make(r, q)
				name, status = name+" and "+second.name, slices.Concat(status, second.status)
			}
			way := r.IntN(len(ways))
			if problem := q.ask(t, ways[way], l.cfg.Addresses.Public, status); problem != "" {
				t.Errorf("seed %d, way %d, %s: %s %.80s %v %.120q: %s", seed, way, name, q.method, q.path, q.header["Content-Type"], q.body, problem)
			}
		}
	})
}

// ways are HTTP/1.1, HTTP/2 and HTTP/3.
func (l *loner) ways(t *testing.T, cfg config.Config) []http.RoundTripper {
	t.Helper()
	creds, err := transport.LoadCredentials(transport.LoadConfig{Dir: filepath.Dir(cfg.Identity.CA)})
	must(t, err)
	trust := &tls.Config{MinVersion: tls.VersionTLS13, RootCAs: creds.Roots()}
	one := &http.Transport{DialContext: loopback.Of(t).DialContext, TLSClientConfig: trust.Clone(), DisableCompression: true}
	two := &http.Transport{DialContext: loopback.Of(t).DialContext, TLSClientConfig: trust.Clone(), ForceAttemptHTTP2: true, DisableCompression: true}
	three, err := sockets.NewHTTPClient(loopback.Context(t), transport.HTTPConfig{Roots: creds.Roots()})
	must(t, err)
	t.Cleanup(func() {
		one.CloseIdleConnections()
		two.CloseIdleConnections()
		must(t, three.Close())
	})
	return []http.RoundTripper{one, two, three}
}

// ask sends the request and says what is wrong with the answer.
func (q *request) ask(t *testing.T, over http.RoundTripper, addr string, want []int) string {
	t.Helper()
	if q.body == nil {
		q.body = []byte(q.json())
	}
	target := &url.URL{Scheme: "https", Host: addr}
	target.Path, _ = url.PathUnescape(q.path)
	target.RawPath = q.path
	r := (&http.Request{Method: q.method, URL: target, Header: q.header, Body: io.NopCloser(bytes.NewReader(q.body)), ContentLength: int64(len(q.body))}).WithContext(t.Context())
	res, err := over.RoundTrip(r)
	if err != nil {
		return "no answer: " + err.Error()
	}
	defer func() { must(t, res.Body.Close()) }()
	raw, err := io.ReadAll(res.Body)
	if err != nil {
		return fmt.Sprintf("status %d, and a body that ends: %v", res.StatusCode, err)
	}
	switch {
	case !slices.Contains(want, res.StatusCode):
		return fmt.Sprintf("status %d, want one of %v: %.300s", res.StatusCode, want, raw)
	case res.StatusCode == http.StatusUnauthorized && res.Header.Get("Www-Authenticate") == "":
		return "a 401 without WWW-Authenticate"
	case res.StatusCode == http.StatusMethodNotAllowed && res.Header.Get("Allow") != http.MethodPost:
		return "a 405 without Allow"
	case q.method == http.MethodHead:
		return ""
	}
	return ours(raw)
}

// ours says what an error's JSON lacks: effect, code and next step.
func ours(raw []byte) string {
	var failure struct {
		Code, Message string
		Details       []struct{ Type, Value string }
	}
	decoder := json.NewDecoder(bytes.NewReader(raw))
	if err := decoder.Decode(&failure); err != nil || len(failure.Details) != 1 {
		return fmt.Sprintf("not one of our errors: %.300q", raw)
	}
	packed, err := base64.RawStdEncoding.DecodeString(failure.Details[0].Value)
	detail := &edgereelv1.ErrorDetail{}
	if err == nil {
		err = proto.Unmarshal(packed, detail)
	}
	if err != nil || detail.GetCode() == "" || detail.GetHint() == "" ||
		!strings.HasPrefix(failure.Message, api.EffectWord(detail.GetEffect())+": "+detail.GetCode()+": ") || detail.GetEffect() != edgereelv1.Effect_EFFECT_NOT_APPLIED {
		return fmt.Sprintf("%s says %v: %v", failure.Message, detail, err)
	}
	return ""
}
