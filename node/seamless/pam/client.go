package pam

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptrace"
	"net/url"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"go.opentelemetry.io/otel/propagation"
	"go.opentelemetry.io/otel/trace"

	"github.com/edgereel/edgereel/internal/textfile"
	"github.com/edgereel/edgereel/node/config"
)

// DefaultProvider is the default of [Config.Provider].
const DefaultProvider = "edgereel"

const (
	maxResponseBytes = 64 << 10
	maxIdleConns     = 512
)

// Config describes a wallet server.
type Config struct {
	// URL precedes /players in every path. See [config.CheckWalletURL].
	URL string
	// Key is sent as the bearer token.
	Key string
	// Provider is the name by which the casino knows the caller.
	Provider string
	// CAFile holds the CAs that replace the system's.
	CAFile string
	// Timeout limits a whole call.
	Timeout time.Duration
	// Transport, if set, replaces the network.
	Transport http.RoundTripper
}

// Client calls one wallet server. It never repeats a transaction by itself, and follows no
// redirect. It is safe for concurrent use.
type Client struct {
	cfg   Config
	query string
	own   *http.Transport
	calls atomic.Uint64
}

// NewClient makes no call.
func NewClient(cfg Config) (*Client, error) {
	if err := config.CheckWalletURL(cfg.URL); err != nil {
		return nil, fmt.Errorf("the wallet's URL %w", err)
	}
	if !isHeaderText(cfg.Key) {
		return nil, errors.New("the wallet's key must be one word of printable ASCII characters")
	}
	cfg.URL, cfg.Provider, cfg.Timeout = strings.TrimRight(cfg.URL, "/"), cmp.Or(cfg.Provider, DefaultProvider), cmp.Or(cfg.Timeout, config.DefaultWalletTimeout)
	c := &Client{cfg: cfg, query: "?provider=" + url.QueryEscape(cfg.Provider)}
	c.own = &http.Transport{
		Proxy: http.ProxyFromEnvironment, DialContext: (&net.Dialer{Timeout: cfg.Timeout}).DialContext, DisableCompression: true,
		TLSClientConfig: &tls.Config{MinVersion: tls.VersionTLS12, ClientSessionCache: tls.NewLRUClientSessionCache(0)}, TLSHandshakeTimeout: cfg.Timeout,
		MaxIdleConnsPerHost: maxIdleConns, IdleConnTimeout: 20 * time.Second, MaxResponseHeaderBytes: maxResponseBytes,
		Protocols: new(http.Protocols),
	}
	// With HTTP/2, all calls would share a dead connection, because a timeout does not close it.
	c.own.Protocols.SetHTTP1(true)
	if cfg.CAFile != "" {
		text, err := textfile.ReadUnchecked(cfg.CAFile)
		if err != nil {
			return nil, fmt.Errorf("read the wallet's CA: %w", err)
		}
		if c.own.TLSClientConfig.RootCAs = x509.NewCertPool(); !c.own.TLSClientConfig.RootCAs.AppendCertsFromPEM(text) {
			return nil, fmt.Errorf("%s has no certificate in PEM format", cfg.CAFile)
		}
	}
	return c, nil
}

// Close closes the idle connections. Calls in progress continue.
func (c *Client) Close() { c.own.CloseIdleConnections() }

// Balance returns the player's cash, rounded towards zero.
func (c *Client) Balance(ctx context.Context, p Player) (int64, error) {
	res, err := c.call(ctx, p, "balance", "balance-"+strconv.FormatInt(time.Now().UnixNano(), 36)+"-"+strconv.FormatUint(c.calls.Add(1), 36), nil)
	if err != nil {
		return 0, err
	}
	if res.Balance == nil {
		return 0, errors.New("the response has no balance")
	}
	minor, _, err := ParseAmount(res.Balance.Cash, p.Currency.Exponent)
	return minor, err
}

// Book sends a transaction once.
func (c *Client) Book(ctx context.Context, p Player, t Transaction) (Receipt, error) {
	req := newRequest(c.cfg.Provider, p.Currency, &t)
	body, err := json.Marshal(req)
	if err != nil {
		return Receipt{}, fmt.Errorf("%w: %w", ErrNotSent, err)
	}
	res, err := c.call(ctx, p, "transactions", req.TransactionID, body)
	if err != nil || res.Result == nil || res.Result.Balance == nil {
		return Receipt{}, err
	}
	minor, _, unreadable := ParseAmount(res.Result.Balance.Cash, p.Currency.Exponent)
	return Receipt{BalanceMinor: minor, HasBalance: unreadable == nil}, nil
}

// call returns a response with StatusOK. Its errors name neither the player nor the token.
func (c *Client) call(ctx context.Context, p Player, resource, correlationID string, body []byte) (*Response, error) {
	ctx, cancel := context.WithTimeout(ctx, c.cfg.Timeout)
	defer cancel()
	var connected atomic.Bool
	transport, method := c.cfg.Transport, http.MethodGet
	if connected.Store(transport != nil); transport == nil {
		transport, ctx = c.own, httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{GotConn: func(httptrace.GotConnInfo) { connected.Store(true) }})
	}
	if body != nil {
		method = http.MethodPost
	}
	req, err := http.NewRequestWithContext(ctx, method, c.cfg.URL+"/players/"+url.PathEscape(p.ID)+"/"+resource+c.query, bytes.NewReader(body))
	if err != nil {
		return nil, ErrNotSent
	}
	req.Header.Set("Authorization", "Bearer "+c.cfg.Key)
	req.Header.Set(TokenHeader, p.Token)
	req.Header.Set("X-Correlation-ID", correlationID)
	// An unsampled parent would turn off the wallet's own tracing, even if this node exports nothing.
	if trace.SpanContextFromContext(ctx).IsSampled() {
		propagation.TraceContext{}.Inject(ctx, propagation.HeaderCarrier(req.Header))
		req.Header.Del("Tracestate") // which a player can choose
	}
	if body != nil {
		req.Header.Set("Content-Type", "application/json")
	}
	res, err := transport.RoundTrip(req)
	if err != nil && !connected.Load() {
		return nil, fmt.Errorf("%w: %w", ErrNotSent, err)
	}
	if err != nil {
		return nil, fmt.Errorf("the wallet did not respond: %w", err)
	}
	defer func() { _ = res.Body.Close() }()
	return c.readResponse(res, p)
}

func (c *Client) readResponse(res *http.Response, p Player) (*Response, error) {
	text, err := io.ReadAll(io.LimitReader(res.Body, maxResponseBytes+1))
	switch {
	case err != nil:
		return nil, fmt.Errorf("read the wallet's response: %w", err)
	case len(text) > maxResponseBytes:
		return nil, fmt.Errorf("the wallet's response has more than %d bytes", maxResponseBytes)
	}
	var body Response
	readable := json.Unmarshal(text, &body) == nil
	if readable && res.StatusCode/100 == 2 && body.Status == StatusOK && (body.Error == nil || body.Error.Code == "") {
		return &body, nil
	}
	if !readable || body.Error == nil {
		return nil, statusError(res.StatusCode)
	}
	secrets := strings.NewReplacer(p.Token, "[token]", c.cfg.Key, "[key]")
	switch code := body.Error.Code; {
	case res.StatusCode/100 == 3 || res.StatusCode >= 500 || !strings.EqualFold(body.Status, StatusError):
		err = statusError(res.StatusCode)
	case code.definite():
		err = &Refusal{Code: code}
	default:
		err = fmt.Errorf("the wallet responded with the code %.64q, which leaves the outcome open", secrets.Replace(string(code)))
	}
	return nil, &explainedError{err, secrets.Replace(body.Error.Message)}
}

// statusError describes a response that has no code to rely on.
func statusError(status int) error {
	switch status / 100 {
	case 2:
		return errors.New(`the wallet's response is not JSON with the status "OK", or with "ERROR" and a code`)
	case 3:
		return fmt.Errorf("the wallet responded with HTTP status %d, and redirects are not followed", status)
	}
	return fmt.Errorf("the wallet responded with HTTP status %d", status)
}
