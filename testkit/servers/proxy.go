package servers

import (
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"sync"
	"testing"

	"github.com/edgereel/edgereel/node/config"
)

// Counts describes the requests that reached a Proxy, in the classes that S3 bills.
type Counts struct {
	// Writes counts PUT and POST, and Reads counts GET and HEAD. Lists cost as much as writes.
	Writes, Lists, Reads, Deletes int64
	// ReadBytes is the size of the response bodies.
	ReadBytes int64
}

// Fault is what a Proxy does to a request. The zero value forwards it.
type Fault struct {
	// Status and Code are an S3 error that replaces the response.
	Status int
	Code   string
	// CutAfterBytes, if not 0, breaks the connection after that much of the response body.
	CutAfterBytes int
}

// The responses of an overloaded server, and to a download from cold storage.
var (
	Unavailable = Fault{Status: http.StatusServiceUnavailable, Code: "ServiceUnavailable"}
	Cold        = Fault{Status: http.StatusForbidden, Code: "InvalidObjectState"}
)

// Proxy counts the requests to an S3 server, and injects faults.
type Proxy struct {
	// Target reaches the server through the proxy.
	Target config.Target

	mu     sync.Mutex
	counts Counts
	inject func(*http.Request) Fault
}

// NewProxy runs a proxy on loopback in front of the result of Start, until the test ends.
func NewProxy(t testing.TB, server config.Target) *Proxy {
	t.Helper()
	endpoint, err := url.Parse(server.Endpoint)
	if err != nil {
		t.Fatal(err)
	}
	transport := &http.Transport{MaxIdleConnsPerHost: 64, DisableCompression: true}
	forward := httputil.NewSingleHostReverseProxy(endpoint) // keeps the Host header, which is signed
	forward.Transport, forward.ErrorLog = transport, log.New(io.Discard, "", 0)
	p := &Proxy{Target: server}
	front := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var fault Fault
		if inject := p.count(r); inject != nil {
			fault = inject(r)
		}
		if fault.Status == 0 {
			forward.ServeHTTP(&response{ResponseWriter: w, proxy: p, limitBytes: fault.CutAfterBytes}, r)
			return
		}
		_, _ = io.Copy(io.Discard, r.Body) // a client that has gone needs no response
		http.Error(w, fmt.Sprintf("<Error><Code>%s</Code><Message>%[1]s</Message></Error>", fault.Code), fault.Status)
	}))
	t.Cleanup(func() {
		front.Close()
		transport.CloseIdleConnections()
	})
	p.Target.Endpoint = front.URL
	return p
}

// Inject sets the function that sees every request, from several goroutines. nil removes it.
func (p *Proxy) Inject(inject func(*http.Request) Fault) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.inject = inject
}

// Take returns the counts since the previous call.
func (p *Proxy) Take() (counts Counts) {
	p.mu.Lock()
	defer p.mu.Unlock()
	counts, p.counts = p.counts, Counts{}
	return counts
}

// IsList reports whether a request lists objects or their versions.
func IsList(r *http.Request) bool {
	return r.URL.Query().Has("list-type") || r.URL.Query().Has("versions")
}

func (p *Proxy) count(r *http.Request) (inject func(*http.Request) Fault) {
	p.mu.Lock()
	defer p.mu.Unlock()
	switch {
	case IsList(r):
		p.counts.Lists++
	case r.Method == http.MethodGet || r.Method == http.MethodHead:
		p.counts.Reads++
	case r.Method == http.MethodDelete:
		p.counts.Deletes++
	default:
		p.counts.Writes++
	}
	return p.inject
}

// response measures a body, and cuts it at limitBytes unless that is 0.
type response struct {
	http.ResponseWriter

	proxy                 *Proxy
	sentBytes, limitBytes int
}

func (r *response) Write(b []byte) (int, error) {
	cut := r.limitBytes > 0 && r.sentBytes+len(b) > r.limitBytes
	if cut {
		b = b[:r.limitBytes-r.sentBytes]
	}
	r.sentBytes += len(b)
	r.proxy.mu.Lock()
	r.proxy.counts.ReadBytes += int64(len(b))
	r.proxy.mu.Unlock()
	n, err := r.ResponseWriter.Write(b)
	if cut {
		_ = http.NewResponseController(r.ResponseWriter).Flush() // the connection is about to break
		return n, io.ErrClosedPipe
	}
	return n, err
}
