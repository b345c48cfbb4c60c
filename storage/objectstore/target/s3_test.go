package target

import (
	"bytes"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/edgereel/edgereel/storage/objectstore"
	"github.com/edgereel/edgereel/testkit/servers"
	"github.com/edgereel/edgereel/testkit/tier"
)

func TestS3(t *testing.T) {
	tier.CI(t)
	cfg := servers.Start(t)
	store := open(t, cfg).(*s3)
	store.pageSize = 2
	checkStore(t, store)
	for upload := range store.client.ListIncompleteUploads(t.Context(), servers.Bucket, "", true) {
		t.Errorf("a failed upload was not aborted: %+v", upload)
	}
	t.Run("missing bucket", func(t *testing.T) {
		missing := cfg
		missing.URL, missing.Region = "s3://missing", "us-east-1"
		checkUnavailable(t, open(t, missing), "create the bucket")
	})
	t.Run("credentials", func(t *testing.T) { checkCredentials(t, cfg) })
	t.Run("faults", func(t *testing.T) { checkFaults(t, cfg) })
	t.Run("cold", func(t *testing.T) {
		proxy := servers.NewProxy(t, cfg)
		proxy.Target.Region = "us-east-1"
		store := open(t, proxy.Target)
		must(t, store.Put(t.Context(), "cold", strings.NewReader("abc")))
		proxy.Inject(func(*http.Request) servers.Fault { return servers.Fault{CutAfterBytes: 2} })
		wantContent(t, store, "cold", []byte("abc"))
		proxy.Inject(func(*http.Request) servers.Fault { return servers.Cold })
		_, err := store.Get(t.Context(), "cold")
		if counts := proxy.Take(); !errors.Is(err, objectstore.ErrCold) || counts.Writes != 1 || counts.Reads < 3 || counts.ReadBytes != 3 {
			t.Errorf("Get returned %v after %+v", err, counts)
		}
	})
	t.Run("outages", func(t *testing.T) { checkOutages(t, cfg) })
	t.Run("versions", func(t *testing.T) { checkVersions(t, cfg) })
}

func checkCredentials(t *testing.T, cfg objectstore.Target) {
	t.Helper()
	cfg.CredentialsFile = filepath.Join(t.TempDir(), "credentials")
	store := open(t, cfg)
	checkUnavailable(t, store, "read credentials_file")
	for _, step := range []struct{ text, advice string }{
		{servers.SecretKey, "has no usable keys"},
		{"[default]\naws_access_key_id=" + servers.AccessKey + "\naws_secret_access_key=wrong\n", "check the secret key"},
	} {
		must(t, os.WriteFile(cfg.CredentialsFile, []byte(step.text), 0o600))
		checkUnavailable(t, store, step.advice)
	}
	savedOnWindows := "\ufeff[default]\r\naws_access_key_id=" + servers.AccessKey + "\r\naws_secret_access_key=" + servers.SecretKey + "\r\n"
	must(t, os.WriteFile(cfg.CredentialsFile, []byte(savedOnWindows), 0o600))
	must(t, store.Put(t.Context(), "credentials", strings.NewReader("x")))

	for _, variable := range os.Environ() {
		if name, _, _ := strings.Cut(variable, "="); strings.HasPrefix(name, "AWS_") {
			t.Setenv(name, "")
		}
	}
	cfg.CredentialsFile = ""
	checkUnavailable(t, open(t, cfg), "there are no S3 credentials")

	agent := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprintf(w, `{"AccessKeyId": %q, "SecretAccessKey": %q, "Expiration": "2100-01-01T00:00:00Z"}`, servers.AccessKey, servers.SecretKey)
	}))
	defer agent.Close()
	t.Setenv("AWS_CONTAINER_CREDENTIALS_FULL_URI", agent.URL)
	wantContent(t, open(t, objectstore.Target{URL: cfg.URL, Endpoint: cfg.Endpoint, IAMRole: true}), "credentials", []byte("x"))

	t.Setenv("AWS_ACCESS_KEY_ID", servers.AccessKey)
	t.Setenv("AWS_SECRET_ACCESS_KEY", servers.SecretKey)
	wantContent(t, open(t, cfg), "credentials", []byte("x"))
}

// checkFaults puts a TLS proxy in front of the server. It throttles every second write,
// cuts the first download and stalls the second.
func checkFaults(t *testing.T, cfg objectstore.Target) {
	t.Helper()
	server, err := url.Parse(cfg.Endpoint)
	must(t, err)
	proxy := httputil.NewSingleHostReverseProxy(server)
	proxy.ErrorLog = log.New(io.Discard, "", 0)
	var writes, reads atomic.Int32
	front := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.Method != http.MethodGet && writes.Add(1)%2 == 1:
			_, _ = io.Copy(io.Discard, r.Body)
			http.Error(w, "<Error><Code>SlowDown</Code></Error>", http.StatusServiceUnavailable)
		case r.Method == http.MethodGet && reads.Add(1) <= 2:
			proxy.ServeHTTP(&breakingWriter{ResponseWriter: w, left: 1 << 20, before: func() {
				if reads.Load() == 2 {
					<-r.Context().Done()
				}
			}}, r)
		default:
			proxy.ServeHTTP(w, r)
		}
	}))
	defer front.Close()
	cfg.Endpoint, cfg.Region, cfg.CAFile = front.URL, "us-east-1", filepath.Join(t.TempDir(), "ca.pem")
	must(t, os.WriteFile(cfg.CAFile, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: front.Certificate().Raw}), 0o600))

	content, store := randomBytes(partBytes+1), open(t, cfg)
	must(t, store.Put(t.Context(), "throttled", bytes.NewReader(content[:10])))
	must(t, store.Put(t.Context(), "throttled", bytes.NewReader(content)))
	impatient, err := openS3(cfg, time.Second)
	must(t, err)
	wantContent(t, impatient, "throttled", content)
	must(t, impatient.Close())
	if writes.Load() < 10 || reads.Load() < 3 {
		t.Errorf("only %d writes and %d reads reached the proxy", writes.Load(), reads.Load())
	}
}

// breakingWriter fails after a number of bytes.
type breakingWriter struct {
	http.ResponseWriter

	left   int
	before func()
}

func (w *breakingWriter) Write(b []byte) (int, error) {
	if w.left -= len(b); w.left < 0 {
		w.before()
		return 0, io.ErrClosedPipe
	}
	return w.ResponseWriter.Write(b)
}
