//go:build unix

package e2e

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/edgereel/edgereel/gamelogic/record"
	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/testkit/tier"
)

func TestLongOpenAPI_GeneratedClientPlaysARound(t *testing.T) {
	tier.Long(t)
	c, dir := startCluster(t, t.TempDir()), t.TempDir()
	if err := os.CopyFS(dir, os.DirFS("../../../tools/openapiclient")); err != nil {
		t.Fatal(err)
	}
	goRun := func(args ...string) string {
		t.Helper()
		var stderr strings.Builder
		cmd := exec.CommandContext(t.Context(), "go", args...)
		cmd.Dir, cmd.Stderr, cmd.Env = dir, &stderr, append(os.Environ(), "OPERATOR_TOKEN="+c.file.OperatorToken)
		out, err := cmd.Output()
		if err != nil {
			t.Fatalf("go %v: %v\n%s%s", args, err, out, &stderr)
		}
		return string(out)
	}
	text := c.fetchOpenAPI()
	var document struct{ Servers []struct{ URL string } }
	if err := json.Unmarshal(text, &document); err != nil {
		t.Fatal(err)
	}
	write(t, filepath.Join(dir, "openapi.json"), text)
	goRun("tool", "validate", "openapi.json")
	goRun("tool", "oapi-codegen", "-generate", "types,client", "-package", "main", "-o", "client.go", "openapi.json")
	out := goRun("run", ".", document.Servers[0].URL)

	var round string
	var win, balance int64
	if _, err := fmt.Sscanf(out, "EFFECT_NOT_APPLIED insufficient_funds\nround %s win %d balance %d", &round, &win, &balance); err != nil {
		t.Fatalf("%v in %q", err, out)
	}
	recorded := &record.Round{}
	if c.ask(recorded, "ledger", "export-round", round); !recorded.Closed || recorded.WinMinor != win || balance != 900+win {
		t.Errorf("the client printed %q, and the ledger has %+v", out, recorded)
	}
}

// fetchOpenAPI downloads the document from the address that dev prints.
func (c *cluster) fetchOpenAPI() []byte {
	c.t.Helper()
	var origin string
	poll.Until(c.t, "dev printed no link", time.Minute, func() (found bool) {
		origin, _, found = strings.Cut(printedLink.FindString(c.dev.stdout.String()), "/#")
		return found
	})
	req, err := http.NewRequestWithContext(c.t.Context(), http.MethodGet, origin+"/openapi.json", nil)
	if err != nil {
		c.t.Fatal(err)
	}
	req.Close = true
	res, err := http.DefaultClient.Do(req)
	if err != nil {
		c.t.Fatal(err)
	}
	defer func() { _ = res.Body.Close() }()
	text, err := io.ReadAll(res.Body)
	if err != nil {
		c.t.Fatal(err)
	}
	return text
}
