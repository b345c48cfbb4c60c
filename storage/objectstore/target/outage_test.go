package target

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edgereel/edgereel/storage/objectstore"
)

func openAt(t *testing.T, endpoint string) *s3 {
	t.Helper()
	t.Setenv("AWS_ACCESS_KEY_ID", "access")
	t.Setenv("AWS_SECRET_ACCESS_KEY", "secret")
	return open(t, objectstore.Target{URL: "s3://bucket", Endpoint: endpoint, Region: "us-east-1"}).(*s3)
}

// A reverse proxy responds with a plain 404 while it has no route to the S3 server.
func TestS3_ProxyErrorIsNoMissingObject(t *testing.T) {
	proxy := httptest.NewServer(http.NotFoundHandler())
	defer proxy.Close()
	store := openAt(t, proxy.URL)
	checkUnavailable(t, store, "check endpoint")
	if store.Delete(t.Context(), "a/x") == nil {
		t.Error("Delete succeeded")
	}
}

// stallingServer starts a multipart upload and responds to nothing else.
type stallingServer struct{ aborted atomic.Bool }

func (s *stallingServer) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.URL.Query().Has("uploads") {
		body := "<InitiateMultipartUploadResult><UploadId>1</UploadId></InitiateMultipartUploadResult>"
		return &http.Response{StatusCode: http.StatusOK, Body: io.NopCloser(strings.NewReader(body))}, nil
	}
	s.aborted.Store(r.Method == http.MethodDelete)
	<-r.Context().Done()
	return nil, r.Context().Err()
}

// A node's shutdown waits for its uploads.
func TestS3_CancelledUploadReturns(t *testing.T) {
	store, server := openAt(t, "http://127.0.0.1"), &stallingServer{}
	store.transport.DialContext = func(context.Context, string, string) (net.Conn, error) { return nil, errors.ErrUnsupported }
	store.transport.RegisterProtocol("http", server)
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		began := time.Now()
		err := store.Put(ctx, "snapshot", bytes.NewReader(make([]byte, partBytes+1)))
		if took := time.Since(began); !errors.Is(err, context.DeadlineExceeded) || took > 5*time.Second || !server.aborted.Load() {
			t.Errorf("Put returned %v after %v of virtual time; aborted: %t", err, took, server.aborted.Load())
		}
	})
}
