//go:build unix

package e2e

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
)

// retryChecks follows the example's function. It pays once for each fault of the proxy, and then
// asks a node directly for too much.
const retryChecks = `
wallet = call("OperatorService/OpenWallet", {"player": "rita", "currency": "EUR", "home_region": "eu-west"})["wallet"]["wallet"]
payment = {"wallet": wallet, "amount_minor": 100, "currency": "EUR"}
for i in range(4):
    print(call("OperatorService/Deposit", dict(payment, transaction_id=f"retry-{i}"))["balanceMinor"])
del nodes[:2]
try:
    call("OperatorService/Withdraw", dict(payment, transaction_id="too-much", amount_minor=401))
except ValueError as refusal:
    print(str(refusal).split(": ")[1])
`

// runRetryExample gives the example a proxy that forwards each call but loses its response, then a
// node that is down, and only then a working one.
func (r *reader) runRetryExample(b block) {
	r.t.Helper()
	ca, roots, node := readFile(r.t, r.file.CA), x509.NewCertPool(), r.file.Nodes[0].API
	roots.AppendCertsFromPEM(ca)
	transport := &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}}
	defer transport.CloseIdleConnections()
	forward := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "https", Host: node})
	forward.Transport = transport
	var calls atomic.Int32
	proxy := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		forward.ServeHTTP(httptest.NewRecorder(), req)
		switch calls.Add(1) % 4 {
		case 0:
			http.Error(w, "<html>Bad Gateway</html>", http.StatusBadGateway)
		case 1:
			http.Error(w, `{"message": "upstream: timed out"}`, http.StatusGatewayTimeout)
		case 2:
			http.Error(w, `{"error": "no upstream"}`, http.StatusServiceUnavailable)
		default:
			w.Header().Set("Content-Length", "100")
			_, _ = io.WriteString(w, `{"bal`)
		}
	}))
	defer proxy.Close()
	down := httptest.NewServer(nil)
	down.Close()
	trusted := filepath.Join(r.home, "with-proxy.pem")
	if err := os.WriteFile(trusted, append(ca, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: proxy.Certificate().Raw})...), 0o600); err != nil {
		r.t.Fatal(err)
	}
	function, _, _ := strings.Cut(b.script, "\nwallet = ")
	b.script = function + retryChecks
	env := append(r.variables(b), "CA="+trusted, "NODE="+proxy.Listener.Addr().String(), "NODES="+down.Listener.Addr().String()+" "+node)
	if out, err := r.command(b, env...).CombinedOutput(); err != nil || string(out) != "100\n200\n300\n400\ninsufficient_funds\n" || calls.Load() < 5 {
		r.t.Errorf("line %d, after %d calls through a faulty proxy: %v\n%s", b.line, calls.Load(), err, out)
	}
}
