package cli

import (
	"encoding/pem"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/cmd/internal/admin/admintest"
)

func TestPlayerSignOut_NoWalletChangesNothing(t *testing.T) {
	node := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/proto") // an empty response lists no wallets
	}))
	node.EnableHTTP2 = true
	node.StartTLS()
	defer node.Close()
	dir := t.TempDir()
	for name, text := range map[string]string{
		"ca.pem": string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: node.Certificate().Raw})),
		"cluster.json": fmt.Sprintf(`{"schema":1,"ca":"ca.pem","operator_token":%q,"nodes":[{"node":"a","region":"west","api":%q}]}`,
			admintest.Token("operator"), node.Listener.Addr()),
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	var out strings.Builder
	code := Main(t.Context(), []string{"player", "sign-out", "typo", "--timeout", "10s", "--cluster", filepath.Join(dir, "cluster.json")}, nil, &out, &out)
	if code != ExitFailed || !strings.Contains(out.String(), "\n"+`edgereel: not_applied: player "typo" has no wallet`) {
		t.Errorf("exit code %d: %s", code, &out)
	}
}
