package seamless_test

import (
	"log/slog"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"

	"github.com/edgereel/edgereel/internal/stall"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/seamless"
)

func TestCheck_ConnectsAWalletWhoseMountWasLate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cfg := config.SeamlessWallet{Operator: "lumen", URL: "https://wallet.example", KeyFile: filepath.Join(t.TempDir(), "key")}
		if err := os.WriteFile(cfg.KeyFile, []byte("key"), 0o600); err != nil {
			t.Fatal(err)
		}
		set, mounted := &seamless.Set{Log: slog.New(slog.DiscardHandler)}, make(chan struct{})
		check := func() *seamless.Link {
			if err := set.Check(cfg); err != nil {
				t.Fatal(err)
			}
			return set.Get(cfg.Operator)
		}
		defer stall.Intercept(cfg.KeyFile, func() { <-mounted })()
		set.Configure([]config.SeamlessWallet{cfg})
		if close(mounted); set.Get(cfg.Operator) != nil {
			t.Fatal("the key was read from a hung mount")
		}
		link := check()
		if link == nil {
			t.Fatal("the files are fine, but the operator has no link")
		}
		if check() != link {
			t.Error("a check has replaced a link that was in use")
		}
		if set.Configure(nil); check() != nil {
			t.Error("a late check has brought back an operator that was removed")
		}
	})
}
