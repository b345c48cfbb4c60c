package pages_test

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/web/pages"
)

func TestHandler_LightAndClosed(t *testing.T) {
	handler := pages.Handler(pages.RegionMap{Nodes: []pages.Node{{URL: "https://eu.play.example", StreamURL: "https://eu.play.example/play"}}})
	get := func(path, tag string) *httptest.ResponseRecorder {
		w, r := httptest.NewRecorder(), httptest.NewRequestWithContext(t.Context(), http.MethodGet, path, nil)
		r.Header.Set("Accept-Encoding", "gzip")
		r.Header.Set("If-None-Match", tag)
		handler.ServeHTTP(w, r)
		return w
	}
	for _, paths := range [][]string{{"/", "/play.js", "/play.css", "/worker.js", "/icon.svg"}, {"/console", "/console.js", "/console.css", "/icon.svg"}} {
		policy := get(paths[0], "").Header().Get("Content-Security-Policy")
		if strings.Contains(policy, "unsafe-") || !strings.HasPrefix(policy, "default-src 'none';") || !strings.HasSuffix(policy, "connect-src 'self' https://eu.play.example") {
			t.Errorf("%s has the policy %q", paths[0], policy)
		}
		size := 0
		for _, path := range paths {
			first := get(path, "")
			if again := get(path, first.Header().Get("Etag")); first.Code != http.StatusOK || again.Code != http.StatusNotModified {
				t.Errorf("%s: status %d, then %d", path, first.Code, again.Code)
			}
			size += first.Body.Len()
		}
		if t.Logf("%s takes %d bytes", paths[0], size); size > 120_000 {
			t.Error("a page may take 120 KB")
		}
	}
}

func TestHandler_SignIn(t *testing.T) {
	handler := pages.Handler(pages.RegionMap{})
	for _, c := range []struct {
		name, query, body, want string
		status                  int
	}{
		{"a token", "", "token=a.b.c", `<meta name="token" content="a.b.c"></head>`, http.StatusOK},
		{"markup", "", "token=%22%3E%3Cb%3E", `content="&#34;&gt;&lt;b&gt;">`, http.StatusOK},
		{"a token in the URL", "?token=a.b.c", "", "Not signed in", http.StatusBadRequest},
		{"a large body", "", "token=" + strings.Repeat("a", 1<<20), "Not signed in", http.StatusBadRequest},
	} {
		w, r := httptest.NewRecorder(), httptest.NewRequestWithContext(t.Context(), http.MethodPost, "/console"+c.query, strings.NewReader(c.body))
		r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
		handler.ServeHTTP(w, r)
		if w.Code != c.status || !strings.Contains(w.Body.String(), c.want) {
			t.Errorf("%s: status %d with %.600s", c.name, w.Code, w.Body)
		}
		if h := w.Header(); h.Get("Cache-Control") != "no-store" || !strings.Contains(h.Get("Content-Security-Policy"), "frame-ancestors 'none'") {
			t.Errorf("%s: the headers are %v", c.name, h)
		}
	}
}
