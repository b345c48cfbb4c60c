package nodecmd_test

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"testing"

	"github.com/edgereel/edgereel/cmd/internal/nodecmd"
	"github.com/edgereel/edgereel/node"
)

type digested struct {
	*given

	settings chan string
}

func (n digested) SettingsReloaded(digest string) { n.settings <- digest }

func TestRun_DigestsCanBeReproduced(t *testing.T) {
	t.Setenv("EDGEREEL_TELEMETRY_LOG_LEVEL", "error")
	t.Setenv("EDGEREEL_REGION", "r")
	t.Setenv("EDGEREEL_TOKEN", "overrides nothing")
	path, _ := oneNode(t)
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	expect := func(got string) {
		if want := sha256.Sum256(fmt.Appendf(nil, "edgereel-settings\n%sEDGEREEL_REGION=r\nEDGEREEL_TELEMETRY_LOG_LEVEL=error\n", text)); got != fmt.Sprintf("%x", want) {
			t.Errorf("the settings have the digest %s, want %x", got, want)
		}
	}
	err = nodecmd.RunWith(t.Context(), nodecmd.Options{Config: path}, func(_ context.Context, o node.Options) (nodecmd.Node, error) {
		defer closeSockets(t, o)
		expect(o.SettingsDigest)
		measured, _ := os.Stat(o.Binary)
		if running, err := os.Stat(os.Args[0]); err != nil || !os.SameFile(measured, running) {
			t.Errorf("%s is not the running binary: %v", o.Binary, err)
		}
		n := digested{&given{}, make(chan string, 2)}
		n.run = func(ctx context.Context) error {
			text = append(text, "# edited\n"...)
			written := os.WriteFile(path, text, 0o600)
			_, tried := nodecmd.Reload(ctx, path, true)
			_, reloaded := nodecmd.Reload(ctx, path, false)
			if len(n.settings) != 1 {
				t.Errorf("a dry run and a reload recorded %d digests", len(n.settings))
			} else {
				expect(<-n.settings)
			}
			return errors.Join(written, tried, reloaded)
		}
		return n, nil
	})
	if err != nil {
		t.Error(err)
	}
}
