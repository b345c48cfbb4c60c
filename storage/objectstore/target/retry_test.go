package target

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edgereel/edgereel/storage/objectstore"
	"github.com/edgereel/edgereel/testkit/servers"
)

// failingServer fails until a time. Without a status, it refuses connections.
type failingServer struct {
	servers.Fault

	until time.Time
}

func (s *failingServer) RoundTrip(*http.Request) (*http.Response, error) {
	if !time.Now().Before(s.until) {
		return &http.Response{StatusCode: http.StatusOK, Body: io.NopCloser(strings.NewReader("<ListBucketResult/>"))}, nil
	}
	if s.Status == 0 {
		return nil, errors.New("connection refused")
	}
	return &http.Response{StatusCode: s.Status, Body: io.NopCloser(strings.NewReader("<Error><Code>" + s.Code + "</Code></Error>"))}, nil
}

func openFailing(t *testing.T, fault servers.Fault) (*s3, *failingServer) {
	t.Helper()
	store, server := openAt(t, "http://127.0.0.1"), &failingServer{Fault: fault}
	store.transport.DialContext = func(context.Context, string, string) (net.Conn, error) { return nil, errors.ErrUnsupported }
	store.transport.RegisterProtocol("http", server)
	return store, server
}

func TestRetry_WaitsOnlyForOutages(t *testing.T) {
	for name, c := range map[string]struct {
		fault                servers.Fault
		worked               bool
		minutes, wantMinutes time.Duration
	}{
		"overloaded":        {servers.Unavailable, false, 9, 9},
		"down for too long": {servers.Unavailable, true, 20, 10},
		"restarting":        {servers.Fault{}, true, 9, 9},
		"wrong address":     {servers.Fault{}, false, 9, 0},
		"wrong bucket":      {servers.Fault{Status: http.StatusNotFound, Code: "NoSuchBucket"}, false, 9, 0},
		"wrong key":         {servers.Fault{Status: http.StatusForbidden, Code: "SignatureDoesNotMatch"}, true, 9, 0},
	} {
		store, server := openFailing(t, c.fault)
		synctest.Test(t, func(t *testing.T) {
			notices, began := 0, time.Now()
			store.retry = Retry{10 * time.Minute, func(error, time.Duration) { notices++ }}
			if c.worked {
				namesIn(t, store, "", "")
			}
			server.until = began.Add(c.minutes * time.Minute)
			_, err := store.Dirs(t.Context(), "")
			if took := time.Since(began); took/time.Minute != c.wantMinutes || (err == nil) != (c.minutes == c.wantMinutes) || notices < int(c.wantMinutes) {
				t.Errorf("%s: %v after %v of virtual time and %d notices", name, err, took, notices)
			}
		})
	}
}

func TestS3_CreateRetriesAConflict(t *testing.T) {
	store, server := openFailing(t, servers.Fault{Status: http.StatusConflict, Code: "ConditionalRequestConflict"})
	synctest.Test(t, func(t *testing.T) {
		server.until = time.Now().Add(time.Millisecond)
		must(t, store.Create(t.Context(), "x", nil))
	})
}

func namesIn(t *testing.T, store objectstore.Store, prefix, after string) (names []string) {
	t.Helper()
	for o, err := range store.List(t.Context(), prefix, after) {
		must(t, err)
		names = append(names, o.Name)
	}
	return names
}

// checkOutages interrupts a listing and a download for more requests than minio-go repeats.
func checkOutages(t *testing.T, cfg objectstore.Target) {
	t.Helper()
	proxy := servers.NewProxy(t, cfg)
	store, content := open(t, proxy.Target).(*s3), randomBytes(4*wholeBytes)
	store.pageSize, store.retry.For = 2, time.Minute
	var want []string
	for i := range 5 {
		want = append(want, fmt.Sprint("outage/", i))
		must(t, store.Put(t.Context(), want[i], bytes.NewReader(content)))
	}
	var requests atomic.Int32
	proxy.Inject(func(*http.Request) servers.Fault {
		if n := requests.Add(1); n > 1 && n <= 1+attempts {
			return servers.Unavailable
		}
		return servers.Fault{CutAfterBytes: 3 * wholeBytes}
	})
	if got := namesIn(t, store, "outage/", ""); !slices.Equal(got, want) {
		t.Errorf("listed %q", got)
	}
	requests.Store(0)
	proxy.Take()
	wantContent(t, store, want[0], content)
	if got := proxy.Take(); got.ReadBytes != int64(len(content)) || got.Reads < attempts+2 {
		t.Errorf("a download of %d bytes took %+v", len(content), got)
	}
}
