package secretfile

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
)

func TestTransit_RateLimit(t *testing.T) {
	tokenFile := filepath.Join(t.TempDir(), "token")
	if err := os.WriteFile(tokenFile, []byte("secret"), 0o600); err != nil {
		t.Fatal(err)
	}
	for retryAfter, succeeds := range map[string]bool{"": true, "60": false} {
		var calls atomic.Int32
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			if calls.Add(1) == 1 {
				w.Header().Set("Retry-After", retryAfter)
				http.Error(w, `{"errors":["too many"]}`, http.StatusTooManyRequests)
				return
			}
			fmt.Fprint(w, `{"data":{"plaintext":"a2V5"}}`)
		}))
		key, err := Transit{Address: server.URL, Mount: "transit", Key: "prod", TokenFile: tokenFile}.unwrap(t.Context(), "wrapped")
		server.Close()
		if succeeds != (string(key) == "key") || !succeeds && !strings.Contains(fmt.Sprint(err), "rate limit quota") {
			t.Errorf("Retry-After %q: got %q, %v", retryAfter, key, err)
		}
	}
}
