package target

import (
	"io"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edgereel/edgereel/internal/stall"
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
