package main

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"time"
)

const (
	attemptTimeout = 6 * time.Second
	callTimeout    = 30 * time.Second
	retryPause     = 100 * time.Millisecond
)

// object is the body of a request.
type object = map[string]any

// operatorAPI calls a cluster. Its exported fields come from the cluster file.
type operatorAPI struct {
	CA    string
	Token string `json:"operator_token"`
	Nodes []struct{ API, Region string }

	client *http.Client
}

func newOperatorAPI(clusterFile string) (*operatorAPI, error) {
	text, err := os.ReadFile(clusterFile) //nolint:gosec // whoever starts the lobby names the file
	if err != nil {
		return nil, err
	}
	a := &operatorAPI{}
	if json.Unmarshal(text, a) != nil || len(a.Nodes) == 0 {
		return nil, fmt.Errorf("%s is not a cluster file: pass the one that edgereel dev prints", clusterFile)
	}
	if !filepath.IsAbs(a.CA) {
		a.CA = filepath.Join(filepath.Dir(clusterFile), a.CA)
	}
	ca, err := os.ReadFile(a.CA) //nolint:gosec // the cluster file names it
	if err != nil {
		return nil, err
	}
	trust := &tls.Config{MinVersion: tls.VersionTLS13, RootCAs: x509.NewCertPool()}
	if !trust.RootCAs.AppendCertsFromPEM(ca) {
		return nil, fmt.Errorf("%s contains no certificate", a.CA)
	}
	a.client = &http.Client{Timeout: attemptTimeout, Transport: &http.Transport{TLSClientConfig: trust, ForceAttemptHTTP2: true}}
	return a, nil
}

// call sends the same request to one node after another, until one applies or rejects it.
// That is safe because every request that moves money has an idempotency key.
func (a *operatorAPI) call(ctx context.Context, procedure string, request object, response any) error {
	body, err := json.Marshal(request)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	for attempt, unsure := 0, false; ; attempt++ {
		err := a.post(ctx, "https://"+a.Nodes[attempt%len(a.Nodes)].API+"/edgereel.v1."+procedure, body, response)
		if err == nil {
			return nil
		}
		effect, rest, _ := strings.Cut(err.Error(), ": ")
		switch code, _, _ := strings.Cut(rest, ": "); {
		case effect != "not_applied":
			network, _ := errors.AsType[*net.OpError](err)
			sent := network == nil || network.Op != "dial"
			unsure = unsure || sent && effect != "not_applied_retryable"
		case !unsure || code == "key_reused" || code == "reversed":
			return err
		default: // a rejection says nothing about an earlier attempt that is still in flight
			return fmt.Errorf("unknown: an earlier attempt of %s may still apply, so send the same request again: %w", procedure, err)
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("unknown: %s did not finish, so send the same request again: %w", procedure, err)
		case <-time.After(retryPause):
		}
	}
}

// post sends a request once. An error from a node has the form "effect: code: text".
func (a *operatorAPI) post(ctx context.Context, url string, body []byte, response any) error {
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, url, bytes.NewReader(body))
	if err != nil {
		return err
	}
	req.Header.Set("Content-Type", "application/json")
	req.Header.Set("Authorization", "Bearer "+a.Token)
	res, err := a.client.Do(req)
	if err != nil {
		return err
	}
	defer res.Body.Close()
	if res.StatusCode == http.StatusOK {
		return json.NewDecoder(res.Body).Decode(&response)
	}
	var failure struct{ Message string }
	if err := json.NewDecoder(res.Body).Decode(&failure); err != nil {
		return fmt.Errorf("%s: %w", res.Status, err)
	}
	return errors.New(failure.Message)
}
