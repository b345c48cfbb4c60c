package webhook

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"
	"unicode"

	standardwebhooks "github.com/standard-webhooks/standard-webhooks/libraries/go"

	"github.com/edgereel/edgereel/analytics"
	"github.com/edgereel/edgereel/analytics/settings"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/internal/textfile"
)

const (
	requestTimeout = 15 * time.Second
	// minSecretBytes is the minimum of the Standard Webhooks specification.
	minSecretBytes = 24
	// maxRetryAfter is the longest delay in the specification's retry schedule.
	maxRetryAfter = 24 * time.Hour
	excerptBytes  = 200
)

// receiver sends signed requests to one URL. Its errors omit the URL, which may hold a secret.
type receiver struct {
	url    string
	secret settings.Secret
	client *http.Client
}

func newReceiver(cfg settings.Webhook) (*receiver, error) {
	address, err := cfg.URL.Read()
	if err != nil {
		return nil, fmt.Errorf("url: %w", err)
	}
	u, err := url.Parse(address)
	if err != nil || u.Host == "" || u.Scheme != "https" && (u.Scheme != "http" || !isLoopback(u.Hostname())) {
		return nil, errors.New("url must begin with https://, or with http:// for a loopback address")
	}
	transport := &http.Transport{Proxy: http.ProxyFromEnvironment, ForceAttemptHTTP2: true, MaxIdleConnsPerHost: 64, IdleConnTimeout: time.Minute}
	if cfg.CAFile != "" {
		text, err := textfile.ReadUnchecked(cfg.CAFile)
		if err != nil {
			return nil, fmt.Errorf("ca_file: %w", err)
		}
		transport.TLSClientConfig = &tls.Config{RootCAs: x509.NewCertPool(), MinVersion: tls.VersionTLS12}
		if !transport.TLSClientConfig.RootCAs.AppendCertsFromPEM(text) {
			return nil, fmt.Errorf("ca_file %s contains no PEM certificate", cfg.CAFile)
		}
	}
	r := &receiver{url: address, secret: cfg.Secret, client: &http.Client{
		Transport: transport, Timeout: requestTimeout,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}}
	_, err = r.sign("", time.Now(), nil)
	return r, err
}

func isLoopback(host string) bool { return host == "localhost" || net.ParseIP(host).IsLoopback() }

// sign returns one signature for each secret. It reads them every time, so that they can be
// rotated without a restart.
func (r *receiver) sign(id string, now time.Time, body []byte) (string, error) {
	secrets, err := r.secret.Read()
	if err != nil {
		return "", fmt.Errorf("secret: %w", err)
	}
	var signatures []string
	for secret := range strings.FieldsSeq(secrets) {
		key, err := base64.StdEncoding.DecodeString(strings.TrimPrefix(secret, "whsec_"))
		if err != nil || len(key) < minSecretBytes {
			return "", fmt.Errorf("secret must be whsec_ followed by at least %d random bytes in base64", minSecretBytes)
		}
		signer, err := standardwebhooks.NewWebhookRaw(key)
		if err != nil {
			return "", err
		}
		signature, err := signer.Sign(id, now, body)
		if err != nil {
			return "", err
		}
		signatures = append(signatures, signature)
	}
	return strings.Join(signatures, " "), nil
}

type payload struct {
	Type      string          `json:"type"`
	Timestamp time.Time       `json:"timestamp"`
	Cursor    string          `json:"cursor"`
	Data      json.RawMessage `json:"data"`
}

// newDelivery returns the first delivery of an event, with its body.
func newDelivery(e *edgereelv1.FeedEvent, cursor string) (delivery, error) {
	data, err := analytics.EventJSON(e)
	if err != nil {
		return delivery{}, err
	}
	body, err := json.Marshal(payload{"ledger." + e.GetKind(), time.UnixMilli(e.GetTimeMs()).UTC(), cursor, data})
	return delivery{ID: e.GetId(), Kind: e.GetKind(), Shard: e.GetShard(), Seq: e.GetSeq(), Cursor: cursor, Body: string(body)}, err
}

// attempt is the result of one request.
type attempt struct {
	// status is 0 without a response. err is nil if the receiver has accepted the event.
	status int
	err    error
	// reason is for the brand, and therefore has nothing about the service's own network.
	reason string
	// retryAfter is zero unless the response has a valid Retry-After header.
	retryAfter time.Time
}

// send makes one request. It returns an error if the attempt does not count as a failed delivery.
func (r *receiver) send(ctx context.Context, id, body string) (attempt, error) {
	now := time.Now()
	signature, err := r.sign(id, now, []byte(body))
	if err != nil {
		return attempt{err: err, reason: "nothing was sent, because the analytics service cannot read the secret; tell its administrator"}, ctx.Err()
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, r.url, strings.NewReader(body))
	if err != nil {
		return attempt{}, err
	}
	req.Header.Set("Content-Type", "application/json")
	req.Header.Set(standardwebhooks.HeaderWebhookID, id)
	req.Header.Set(standardwebhooks.HeaderWebhookTimestamp, strconv.FormatInt(now.Unix(), 10))
	req.Header.Set(standardwebhooks.HeaderWebhookSignature, signature)
	res, err := r.client.Do(req)
	if err != nil {
		if withURL, ok := errors.AsType[*url.Error](err); ok {
			err = withURL.Err
		}
		return attempt{err: err, reason: networkReason(err)}, ctx.Err()
	}
	defer res.Body.Close()
	text, _ := io.ReadAll(io.LimitReader(res.Body, 64<<10)) // so that the connection can be reused
	if res.StatusCode/100 == 2 {
		return attempt{status: res.StatusCode}, nil
	}
	return attempt{
		status: res.StatusCode, err: fmt.Errorf("the receiver responded with status %d", res.StatusCode),
		reason: excerpt(text), retryAfter: parseRetryAfter(res.Header.Get("Retry-After"), time.Now()),
	}, nil
}

func networkReason(err error) string {
	if invalid, ok := errors.AsType[*tls.CertificateVerificationError](err); ok {
		return excerpt([]byte(invalid.Error()))
	}
	if _, ok := errors.AsType[*net.DNSError](err); ok {
		return "the host name was not resolved"
	}
	if failure, ok := errors.AsType[net.Error](err); ok && failure.Timeout() {
		return fmt.Sprintf("there was no response within %s", requestTimeout)
	}
	return "the connection failed"
}

// excerpt returns the start of a text as one printable line.
func excerpt(text []byte) string {
	words := strings.FieldsFunc(strings.ToValidUTF8(string(text[:min(len(text), excerptBytes)]), ""), func(r rune) bool { return r == ' ' || !unicode.IsPrint(r) })
	return strings.Join(words, " ")
}

// parseRetryAfter accepts a number of seconds or a date.
func parseRetryAfter(header string, now time.Time) time.Time {
	var delay time.Duration
	if seconds, err := strconv.ParseUint(header, 10, 32); err == nil || errors.Is(err, strconv.ErrRange) {
		delay = time.Duration(seconds) * time.Second
	} else if date, err := http.ParseTime(header); err == nil {
		delay = date.Sub(now)
	}
	if delay <= 0 {
		return time.Time{}
	}
	return now.Add(min(delay, maxRetryAfter))
}
