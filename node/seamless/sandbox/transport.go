package sandbox

import (
	"bytes"
	"context"
	"io"
	"net/http"
	"net/http/httptest"
)

// InProcess is an [http.RoundTripper] that calls a handler without a network. As on a network,
// the handler continues after the caller has given up.
type InProcess struct{ Handler http.Handler }

// RoundTrip implements [http.RoundTripper].
func (t InProcess) RoundTrip(r *http.Request) (*http.Response, error) {
	var body []byte
	if r.Body != nil {
		var err error
		if body, err = io.ReadAll(r.Body); err != nil {
			return nil, err
		}
	}
	ctx, cancel := context.WithCancel(r.Context())
	defer cancel()
	arrived, recorder, done := r.Clone(ctx), httptest.NewRecorder(), make(chan struct{})
	arrived.Body = io.NopCloser(bytes.NewReader(body))
	go func() {
		defer close(done)
		t.Handler.ServeHTTP(recorder, arrived)
	}()
	select {
	case <-done:
	case <-ctx.Done():
	}
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	return recorder.Result(), nil
}
