package outside

import (
	"context"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/testkit/tier"
)

func TestHold_HealsAnUnfinishedInjection(t *testing.T) {
	for name, rest := range map[string]string{"fails": "exit 3", "is signalled": "kill -TERM $$", "hangs": "sleep 100"} {
		t.Run(name, func(t *testing.T) {
			if name == "hangs" {
				tier.CI(t)
			}
			made := filepath.Join(t.TempDir(), "made")
			ctx, interrupt := context.WithCancel(t.Context())
			defer interrupt()
			var heal func(context.Context) error
			held := make(chan error, 1)
			go func() {
				var err error
				heal, err = Hold(ctx, []string{os.Args[0], "guard"}, Step{Make: "touch made; " + rest, Heal: "rm made", Dir: filepath.Dir(made)})
				held <- err
			}()
			if name == "hangs" {
				poll.Until(t, "the injection", time.Minute, func() bool { return exists(made) })
				interrupt()
			}
			if err := <-held; err == nil {
				t.Error("the injection has succeeded")
			}
			limited, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			if err := heal(limited); err != nil || exists(made) {
				t.Errorf("%v, still there: %t", err, exists(made))
			}
		})
	}
}
