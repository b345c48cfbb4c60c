package released

import (
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/edgereel/edgereel/testkit/tier"
)

// .ci/run runs this test before any other, so that no test compiles a release beside a cluster.
func TestProgram_ReportsItsRelease(t *testing.T) {
	tier.CI(t)
	printed := run(t, Latest().Program(t), "version")
	if !strings.Contains(printed, " "+Latest().Version) {
		t.Errorf("the binary of %s prints %q", Latest(), printed)
	}
}

func TestCached_CreatesAnEntryOnce(t *testing.T) {
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	t.Setenv("HOME", t.TempDir())
	var created atomic.Int32
	var callers sync.WaitGroup
	for range 8 {
		callers.Go(func() {
			Latest().cached(t, "entry", func(path string) {
				created.Add(1)
				if err := os.WriteFile(path, make([]byte, 1<<20), 0o600); err != nil {
					t.Error(err)
				}
			})
		})
	}
	callers.Wait()
	if created.Load() != 1 {
		t.Errorf("the entry was created %d times", created.Load())
	}
}
