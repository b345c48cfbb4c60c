package sandbox

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/edgereel/edgereel/internal/bounded"
	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/node/seamless/pam"
)

// faultsPath is not a part of the protocol, so no real wallet has it.
const faultsPath = "/faults"

const (
	// usualDelay is within a node's default timeout, so the wallet is slow and still works.
	usualDelay   = 1500 * time.Millisecond
	longestDelay = time.Minute
)

// The calls that can have a fault.
const (
	callBet     = "bet"
	callWin     = "win"
	callCancel  = "cancel"
	callBalance = "balance"
)

// What the wallet does with a call.
const (
	answer      = "ok"
	refuse      = "refuse"
	delay       = "delay"
	hang        = "hang"
	bookAndHang = "book-and-hang"
)

// faults is never changed once it is in use.
type faults struct {
	byCall map[string]string
	delay  time.Duration
}

// FaultSwitch makes a wallet refuse, delay or hang, as the latest POST /faults has asked. It is safe
// for concurrent use.
type FaultSwitch struct {
	next    http.Handler
	key     string
	current atomic.Pointer[faults]
}

// NewFaultSwitch starts without faults. Setting them requires the wallet's bearer key.
func NewFaultSwitch(next http.Handler, key string) *FaultSwitch {
	s := &FaultSwitch{next: next, key: key}
	s.current.Store(&faults{})
	return s
}

func (s *FaultSwitch) ServeHTTP(out http.ResponseWriter, r *http.Request) {
	body, err := bounded.Read(r.Body, maxRequestBytes)
	if err != nil {
		http.Error(out, "not_applied: the body is incomplete or too long", http.StatusBadRequest)
		return
	}
	if r.URL.Path == faultsPath {
		s.setFaults(out, r, string(body))
		return
	}
	r.Body = io.NopCloser(bytes.NewReader(body))
	switch current := s.current.Load(); current.byCall[callOf(r, body)] {
	case refuse:
		writeResponse(out, pam.Response{}, pam.BetNotAllowed)
	case delay:
		// A slow wallet books a transaction even if its caller has given up.
		wait.For(context.WithoutCancel(r.Context()), current.delay)
		s.next.ServeHTTP(out, r)
	case bookAndHang:
		s.next.ServeHTTP(httptest.NewRecorder(), r)
		fallthrough
	case hang:
		wait.For(r.Context(), longestDelay)
		out.WriteHeader(http.StatusGatewayTimeout)
	default:
		s.next.ServeHTTP(out, r)
	}
}

// callOf returns "" for a request that has no faults. A win of 0 has none, so that play continues
// until the player is owed something.
func callOf(r *http.Request, body []byte) string {
	if strings.HasSuffix(r.URL.Path, "/balance") {
		return callBalance
	}
	var req pam.Request
	if json.Unmarshal(body, &req) != nil {
		return ""
	}
	switch strings.TrimPrefix(req.Type, pam.PromoPrefix) {
	case pam.TypeWithdraw:
		return callBet
	case pam.TypeCancel:
		return callCancel
	case pam.TypeDeposit:
		if amount, _ := req.Cash.Float64(); amount > 0 {
			return callWin
		}
	}
	return ""
}

// setFaults replaces all faults with those of a form, and responds with the result.
func (s *FaultSwitch) setFaults(out http.ResponseWriter, r *http.Request, form string) {
	if !hasKey(r, s.key) {
		http.Error(out, "not_applied: the key is wrong", http.StatusUnauthorized)
		return
	}
	if r.Method != http.MethodPost || r.URL.RawQuery != "" {
		http.Error(out, "not_applied: post the faults in the body, such as win=refuse", http.StatusBadRequest)
		return
	}
	wanted, err := parseFaults(form)
	if err != nil {
		http.Error(out, "not_applied: "+err.Error(), http.StatusBadRequest)
		return
	}
	s.current.Store(wanted)
	out.Header().Set("Content-Type", "text/plain")
	for _, call := range slices.Sorted(maps.Keys(wanted.byCall)) {
		fmt.Fprintf(out, "%s=%s ", call, wanted.byCall[call])
	}
	fmt.Fprintf(out, "delay_ms=%d\n", wanted.delay.Milliseconds())
}

func parseFaults(form string) (*faults, error) {
	values, err := url.ParseQuery(strings.TrimSpace(form))
	if err != nil {
		return nil, fmt.Errorf("the body is not a form such as win=refuse: %w", err)
	}
	parsed := &faults{
		byCall: map[string]string{callBet: answer, callWin: answer, callCancel: answer, callBalance: answer},
		delay:  usualDelay,
	}
	behaviours := []string{answer, refuse, delay, hang, bookAndHang}
	for name := range values {
		switch value := values.Get(name); {
		case len(values[name]) > 1:
			return nil, fmt.Errorf("%.40q is given more than once", name)
		case name == "delay_ms":
			ms, err := strconv.ParseInt(value, 10, 64)
			if err != nil || ms < 1 || ms > longestDelay.Milliseconds() {
				return nil, fmt.Errorf("delay_ms must be from 1 to %d", longestDelay.Milliseconds())
			}
			parsed.delay = time.Duration(ms) * time.Millisecond
		case parsed.byCall[name] == "":
			return nil, fmt.Errorf("%.40q is not one of bet, win, cancel, balance, delay_ms", name)
		case !slices.Contains(behaviours, value):
			return nil, fmt.Errorf("%s must be one of %s", name, strings.Join(behaviours, ", "))
		default:
			parsed.byCall[name] = value
		}
	}
	return parsed, nil
}
