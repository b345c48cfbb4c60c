package secretfile

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/edgereel/edgereel/internal/textfile"
	"github.com/edgereel/edgereel/internal/timetext"
)

// Transit is a Provider that uses the transit engine of OpenBao or Vault. It has no
// defaults, and reads no address, token, proxy or CA from the environment.
//
// It makes its two HTTP calls directly, because the official client would add 17
// modules to every program that imports package client.
type Transit struct {
	Address string `json:"address"`
	Mount   string `json:"mount"`
	Key     string `json:"key"`
	// TokenFile is read for each call, so that an agent can renew it.
	TokenFile string `json:"token_file"`
	CAFile    string `json:"ca_file,omitempty"`
}

// Name implements Provider.
func (Transit) Name() string { return "transit" }

func (t Transit) String() string { return t.url("keys") }

func (t Transit) url(verb string) string {
	return strings.TrimRight(t.Address, "/") + "/v1/" + strings.Trim(t.Mount, "/") + "/" + verb + "/" + url.PathEscape(t.Key)
}

func (t Transit) slot(wrapped string, place func(string) string) slot {
	t.TokenFile = place(t.TokenFile)
	if t.CAFile != "" {
		t.CAFile = place(t.CAFile)
	}
	return slot{Transit: &t, DataKey: wrapped}
}

// Check refuses settings that are incomplete, or would send secrets in the clear.
func (t Transit) Check() error {
	u, err := url.Parse(t.Address)
	switch {
	case err != nil || u.Hostname() == "" || u.User != nil || strings.ContainsAny(t.Address, "?#") || u.Scheme != "https" && u.Scheme != "http":
		return errors.New("give the address of transit as https://HOST:PORT")
	case t.Mount == "" || t.Key == "" || t.TokenFile == "":
		return errors.New("give transit a mount, a key and a token file")
	case u.Scheme == "http" && !net.ParseIP(u.Hostname()).IsLoopback():
		return errors.New("over http the token and the keys would travel in the clear: use https, or an agent on 127.0.0.1")
	case u.Scheme == "https" && t.CAFile == "":
		return errors.New("give transit a CA file, with the CA that signed the server's certificate")
	}
	return nil
}

// transitData is the request and response payload of both calls.
type transitData struct {
	Plaintext  []byte `json:"plaintext,omitempty"`
	Ciphertext string `json:"ciphertext,omitempty"`
}

func (t Transit) wrap(ctx context.Context, key []byte) (string, error) {
	answer, err := t.call(ctx, "encrypt", transitData{Plaintext: key})
	return answer.Ciphertext, err
}

func (t Transit) unwrap(ctx context.Context, wrapped string) ([]byte, error) {
	answer, err := t.call(ctx, "decrypt", transitData{Ciphertext: wrapped})
	return answer.Plaintext, err
}

// rateLimitedError is a response with status 429.
type rateLimitedError struct {
	error

	retryAfter time.Duration
}

// call retries while the server's rate limit rejects the request. It gives up before
// providerTimeout, so that the caller sees the real cause.
func (t Transit) call(ctx context.Context, verb string, data transitData) (transitData, error) {
	deadline := time.Now().Add(providerTimeout - time.Second)
	for pause := 200 * time.Millisecond; ; pause *= 2 {
		response, err := t.attempt(ctx, verb, data)
		limited, ok := errors.AsType[rateLimitedError](err)
		if pause = max(pause, limited.retryAfter); !ok || time.Until(deadline) < pause {
			return response, err
		}
		select {
		case <-time.After(pause):
		case <-ctx.Done():
			return response, err
		}
	}
}

func (t Transit) attempt(ctx context.Context, verb string, data transitData) (none transitData, _ error) {
	wire, err := t.wire()
	if err != nil {
		return none, err
	}
	defer wire.CloseIdleConnections() // also aborts an abandoned handshake
	text, err := readText(t.TokenFile, readPrivate)
	if err != nil {
		return none, fmt.Errorf("put a token into the token file, readable only by this user: %w", err)
	}
	words := strings.Fields(string(text))
	if len(words) != 1 {
		return none, fmt.Errorf("put one token into %s, and nothing else", t.TokenFile)
	}
	token := words[0]
	body, err := json.Marshal(data)
	if err != nil {
		return none, err
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, t.url(verb), bytes.NewReader(body))
	if err != nil {
		return none, err
	}
	request.Header = http.Header{"Content-Type": {"application/json"}, "X-Vault-Token": {token}, "X-Vault-Request": {"true"}}
	// Avoid http.Client, which would follow a redirect and forward the token.
	response, err := wire.RoundTrip(request)
	if err != nil {
		return none, fmt.Errorf("%w: check that the server is running, is reachable from this host and matches the CA file", err)
	}
	defer response.Body.Close()
	var answer struct {
		Data   transitData `json:"data"`
		Errors []string    `json:"errors"`
	}
	err = json.NewDecoder(io.LimitReader(response.Body, 1<<16)).Decode(&answer)
	if err != nil || response.StatusCode != http.StatusOK {
		said := strings.ReplaceAll(strings.Join(answer.Errors, " "), token, "TOKEN")
		err = fmt.Errorf("it answers %d %.200q: %s", response.StatusCode, strings.Join(strings.Fields(said), " "), t.hint(verb, response.StatusCode))
		if response.StatusCode == http.StatusTooManyRequests {
			retryAfter, _ := timetext.Duration(response.Header.Get("Retry-After") + "s") // the header is optional
			err = rateLimitedError{err, retryAfter}
		}
		return none, err
	}
	return answer.Data, nil
}

func (t Transit) hint(verb string, status int) string {
	switch {
	case status == http.StatusForbidden:
		return fmt.Sprintf("put a valid token into %s that may update %s/%s/%s, and check that this key exists", t.TokenFile, t.Mount, verb, t.Key)
	case status == http.StatusBadRequest:
		return "check that this key wrapped the file, and that its min_decryption_version allows the file's version"
	case status == http.StatusTooManyRequests:
		return "raise the server's rate limit quota for this mount, or try again later"
	case status >= http.StatusInternalServerError:
		return "unseal the server, or read its log"
	}
	return "check that the address is that of the active server, and the mount that of its transit engine"
}

// wire returns a new transport for each call. Calls are a minute apart, and the CA
// file may have changed.
func (t Transit) wire() (*http.Transport, error) {
	if err := t.Check(); err != nil {
		return nil, err
	}
	roots := x509.NewCertPool()
	if t.CAFile != "" {
		text, err := textfile.ReadUnchecked(t.CAFile)
		if err != nil {
			return nil, fmt.Errorf("put the server's CA certificate into the CA file: %w", err)
		}
		if !roots.AppendCertsFromPEM(text) {
			return nil, fmt.Errorf("%s holds no certificate: put the server's CA certificate there, in PEM", t.CAFile)
		}
	}
	return &http.Transport{
		DisableKeepAlives: true, TLSHandshakeTimeout: providerTimeout,
		TLSClientConfig: &tls.Config{RootCAs: roots, MinVersion: tls.VersionTLS12},
	}, nil
}
