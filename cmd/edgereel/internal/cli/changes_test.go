package cli

import (
	"crypto/rand"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/edgereel/edgereel/node/seeds"
)

// A verb that has written a file does not say not_applied when it fails later.
func TestMain_FailsAfterChange(t *testing.T) {
	file := filepath.Join(t.TempDir(), "seeds.json")
	ring, err := seeds.NewRing(rand.Reader, time.Now())
	if err == nil {
		err = ring.Save(file)
	}
	if err != nil {
		t.Fatal(err)
	}
	readOnly, err := os.Open(os.DevNull)
	if err != nil {
		t.Fatal(err)
	}
	defer readOnly.Close()
	for effect, args := range map[string][]string{"unknown": {file}, "not_applied": {file, file + ".missing"}} {
		var stderr strings.Builder
		code := Main(t.Context(), append([]string{"cluster", "seed-key"}, args...), nil, readOnly, &stderr)
		if code != ExitFailed || !strings.HasPrefix(stderr.String(), "edgereel: "+effect+": ") {
			t.Errorf("%v: exit code %d, want %s in %s", args, code, effect, &stderr)
		}
	}
	if ring, err = seeds.LoadRing(file, nil); err != nil || len(ring.KeyIDs()) != 2 {
		t.Errorf("the file has not got one more key: %v", err)
	}
}
