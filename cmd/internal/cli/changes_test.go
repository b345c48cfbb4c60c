package cli

import (
	"crypto/rand"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/edgereel/edgereel/node/seeds"
)

// failsWith runs a command line that cannot print its result, and wants an effect.
func failsWith(t *testing.T, effect string, args ...string) {
	t.Helper()
	readOnly, err := os.Open(os.DevNull)
	if err != nil {
		t.Fatal(err)
	}
	defer readOnly.Close()
	var stderr strings.Builder
	if code := Main(t.Context(), args, nil, readOnly, &stderr); code != ExitFailed || !strings.HasPrefix(stderr.String(), "edgereel: "+effect+": ") {
		t.Errorf("%v: exit code %d, want %s in %s", args, code, effect, &stderr)
	}
}

// A verb that has written a file does not say not_applied when it fails later.
func TestMain_FailsAfterChange(t *testing.T) {
	dir := t.TempDir()
	file := filepath.Join(dir, "seeds.json")
	ring, err := seeds.NewRing(rand.Reader, time.Now())
	if err == nil {
		err = ring.Save(file)
	}
	if err != nil {
		t.Fatal(err)
	}
	failsWith(t, "not_applied", "cluster", "seed-key", file, file+".missing")
	failsWith(t, "unknown", "cluster", "seed-key", file)
	if ring, err = seeds.LoadRing(file, nil); err != nil || len(ring.KeyIDs()) != 2 {
		t.Errorf("the file has not got one more key: %v", err)
	}
	for _, effect := range []string{"unknown", "not_applied"} { // the second time the key is there
		failsWith(t, effect, "studio", "keys", "new", "--json", "--out", filepath.Join(dir, "key"))
	}
	failsWith(t, "unknown", "studio", "init", "owl-run", "--lang", "c", "--json", "--dir", filepath.Join(dir, "owl"))
}

// A node that got the order may have followed it. One that was not reached has not.
func TestReload_AnswerLost(t *testing.T) {
	admin := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }))
	defer admin.Close()
	file := joinFile(t)
	text, err := os.ReadFile(file)
	if err == nil {
		err = os.WriteFile(file, []byte(strings.Replace(string(text), "127.0.0.1:7101", admin.Listener.Addr().String(), 1)), 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
	failsWith(t, "unknown", "node", "reload", "--config", file)
	failsWith(t, "not_applied", "node", "reload", "--config", file, "--dry-run")
	admin.Close()
	failsWith(t, "not_applied", "node", "reload", "--config", file)
}
