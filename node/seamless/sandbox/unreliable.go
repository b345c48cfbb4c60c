package sandbox

import (
	"bytes"
	"context"
	"io"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"sync"
	"time"

	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/node/config"
)

// Fault is what an [Unreliable] does to one request.
type Fault string

// Faults.
const (
	DropRequest   Fault = "drop_request"
	DropResponse  Fault = "drop_response"
	DelayRequest  Fault = "delay_request"
	DelayResponse Fault = "delay_response"
	// Repeat books the request twice, and returns the second response.
	Repeat Fault = "repeat"
	// Garble books the request, and returns a response that cannot be understood.
	Garble Fault = "garble"
)

// AllFaults lists every Fault.
func AllFaults() []Fault {
	return []Fault{DropRequest, DropResponse, DelayRequest, DelayResponse, Repeat, Garble}
}

// MaxDelay is the longest time by which a request or a response is late.
const MaxDelay = 3 * config.DefaultWalletTimeout

// Unreliable is a faulty network in front of a wallet. It is safe for concurrent use.
type Unreliable struct {
	next http.Handler

	mu       sync.Mutex
	rng      *rand.Rand
	share    float64
	injected map[Fault]int
}

// NewUnreliable injects no faults until SetShare is called.
func NewUnreliable(next http.Handler, seed uint64) *Unreliable {
	return &Unreliable{next: next, rng: rand.New(rand.NewPCG(seed, 51)), injected: map[Fault]int{}} //nolint:gosec // not security-sensitive
}

// SetShare sets the share of the requests that meet a fault, from 0 to 1.
func (u *Unreliable) SetShare(share float64) {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.share = share
}

// Injected returns how many requests have met a fault.
func (u *Unreliable) Injected(f Fault) int {
	u.mu.Lock()
	defer u.mu.Unlock()
	return u.injected[f]
}

func (u *Unreliable) draw() (Fault, time.Duration) {
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.rng.Float64() >= u.share {
		return "", 0
	}
	f := AllFaults()[u.rng.IntN(len(AllFaults()))]
	u.injected[f]++
	return f, time.Duration(u.rng.Int64N(int64(MaxDelay)))
}

func (u *Unreliable) ServeHTTP(out http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(io.LimitReader(r.Body, maxRequestBytes))
	if err != nil {
		return
	}
	forward := func(to http.ResponseWriter) {
		r.Body = io.NopCloser(bytes.NewReader(body))
		u.next.ServeHTTP(to, r)
	}
	switch fault, delay := u.draw(); fault {
	case DropResponse:
		forward(httptest.NewRecorder())
		fallthrough
	case DropRequest:
		wait.For(r.Context(), MaxDelay)
		out.WriteHeader(http.StatusGatewayTimeout)
	case DelayRequest:
		wait.For(context.WithoutCancel(r.Context()), delay)
		forward(out)
	case DelayResponse:
		held := httptest.NewRecorder()
		forward(held)
		wait.For(r.Context(), delay)
		out.WriteHeader(held.Code)
		_, _ = held.Body.WriteTo(out)
	case Repeat:
		forward(httptest.NewRecorder())
		forward(out)
	case Garble:
		forward(httptest.NewRecorder())
		garbled := []string{"", `{"status":"O`, "<html>Bad Gateway</html>", `{"status":"ERROR","error":{"code":"PAM_ERR_UNDEFINED"}}`, `{"status":"MAYBE"}`}
		_, _ = io.WriteString(out, garbled[int(delay)%len(garbled)])
	default:
		forward(out)
	}
}
