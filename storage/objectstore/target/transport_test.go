package target

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edgereel/edgereel/internal/stall"
	"github.com/edgereel/edgereel/storage/objectstore"
)

// slowEcho returns each request's body with a status, at one byte a second in both directions.
type slowEcho int

func (status slowEcho) RoundTrip(r *http.Request) (*http.Response, error) {
	body, err := io.ReadAll(trickle{r.Body})
	return &http.Response{StatusCode: int(status), Body: io.NopCloser(trickle{strings.NewReader(string(body))})}, err
}

type trickle struct{ from io.Reader }

func (t trickle) Read(p []byte) (int, error) {
	<-time.After(time.Second)
	return t.from.Read(p[:1])
}

func TestProgressTransport_CountsDataButNotErrors(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for status, stalls := range map[slowEcho]bool{http.StatusOK: false, http.StatusPartialContent: false, http.StatusServiceUnavailable: true} {
			ctx, cancel := stall.WithTimeout(t.Context(), 5*time.Second)
			request, err := http.NewRequestWithContext(ctx, http.MethodPut, "/object", strings.NewReader("more than five bytes"))
			must(t, err)
			response, err := progressTransport{status}.RoundTrip(request)
			must(t, err)
			if _, err := io.ReadAll(response.Body); err != nil || (ctx.Err() != nil) != stalls {
				t.Errorf("status %d: the read returned %v, and the context %v", status, err, ctx.Err())
			}
			cancel()
		}
	})
}

func TestOpenS3_CallsTheConfiguredHost(t *testing.T) {
	t.Setenv("AWS_ACCESS_KEY_ID", "key")
	t.Setenv("AWS_SECRET_ACCESS_KEY", "secret")
	for endpoint, want := range map[string]string{
		"":                                   "backups.s3.eu-west-1.amazonaws.com:443",
		"https://s3.eu-west-1.amazonaws.com": "backups.s3.eu-west-1.amazonaws.com:443",
		"https://s3.dualstack.eu-west-1.amazonaws.com": "backups.s3.dualstack.eu-west-1.amazonaws.com:443",
		"https://s3.example:9000":                      "s3.example:9000",
	} {
		store, err := openS3(objectstore.Target{URL: "s3://backups", Endpoint: endpoint, Region: "eu-west-1"}, time.Minute)
		must(t, err)
		ctx, cancel := context.WithCancelCause(t.Context())
		store.transport.Proxy = nil
		// This dialer only notes the address. It resolves no name and opens no connection.
		store.transport.DialContext = func(_ context.Context, _, address string) (net.Conn, error) {
			cancel(errors.New(address))
			return nil, context.Canceled
		}
		_, err = store.Get(ctx, "object")
		cancel(err)
		if got := context.Cause(ctx).Error(); got != want {
			t.Errorf("%q: called %s, want %s", endpoint, got, want)
		}
	}
}
