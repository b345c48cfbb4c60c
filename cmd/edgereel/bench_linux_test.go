package main

import (
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/edgereel/edgereel/internal/child"
	"github.com/edgereel/edgereel/testkit/servers"
	"github.com/edgereel/edgereel/testkit/tier"
)

// benchmarks has flags with which each benchmark is short, but stores more idempotency keys than
// the nodes of smallKeyFiles keep in memory. Those that start node processes are too slow for CI.
var benchmarks = map[string]struct {
	flags string
	tier  func(testing.TB)
}{
	"consensus": {"--clients 4 --seconds 2", tier.CI},
	"wallets":   {"--wallets 20000 --clients 4 --seconds 0.5", tier.CI},
	"backup":    {"--wallets 20 --clients 4 --pairs 1 --seconds 1.5", tier.Long},
	"spins":     {"--players 24 --seconds 1.5", tier.Long},
	"suite":     {"--runs 1 --only spins,consensus,failover", tier.Long},
	"failover":  {"--players 24 --kills 1", tier.Long},
	"seamless":  {"--players 24 --stranded 1 --pairs 1 --seconds 5", tier.Long},
	"overload":  {"--players 24 --seconds 1", tier.Long},
	"capacity":  {"--rate 100 --pairs 1 --seconds 1", tier.Long},
	"idle":      {"--warm-up 0 --seconds 1", tier.Long},
	"wasm":      {"--seconds 0", tier.Long},
	"analytics": {"--players 32 --history-rounds 1000 --pairs 1 --run-rounds 500 --samples 2 --month-rounds 5000", tier.Long},
}

func TestBench_PastKeysInMemory(t *testing.T) {
	for name, b := range benchmarks {
		t.Run(name, func(t *testing.T) {
			b.tier(t)
			data := t.TempDir()
			args := append([]string{"bench", name}, strings.Fields(b.flags)...)
			makesPayments := name != "idle" && name != "wasm"
			if makesPayments {
				args = append(args, "--data", data)
			}
			if name == "analytics" {
				args = append(args, "--database", servers.Postgres(t).URL)
			}
			cmd := exec.CommandContext(t.Context(), smallKeyFiles, args...)
			cmd.Env = append(child.WithoutSettings(os.Environ()), "XDG_CACHE_HOME="+t.TempDir())
			cmd.Stdout, cmd.Stderr = t.Output(), t.Output()
			exited := make(chan error, 1)
			go func() { exited <- cmd.Run() }()
			// A benchmark removes its files at the end, so they must be seen while it runs.
			for tick, sawKeyFile := time.Tick(100*time.Millisecond), false; ; {
				select {
				case <-tick:
					sawKeyFile = sawKeyFile || hasKeyFile(data)
				case err := <-exited:
					if err != nil {
						t.Fatal(err)
					}
					if makesPayments && !sawKeyFile {
						t.Error("no keys left memory")
					}
					return
				}
			}
		})
	}
}

func hasKeyFile(dir string) (found bool) {
	_ = filepath.WalkDir(dir, func(path string, _ fs.DirEntry, _ error) error { // files come and go
		found = found || filepath.Ext(path) == ".keys"
		return nil
	})
	return found
}

func TestBench_PastKeysInMemory_CoversEveryBenchmark(t *testing.T) {
	reference, err := os.ReadFile("../../docs/reference/commands.md")
	if err != nil {
		t.Fatal(err)
	}
	var documented []string
	for _, heading := range regexp.MustCompile(`(?m)^#+ bench (\w+)$`).FindAllSubmatch(reference, -1) {
		documented = append(documented, string(heading[1]))
	}
	slices.Sort(documented)
	if tested := slices.Sorted(maps.Keys(benchmarks)); !slices.Equal(tested, documented) {
		t.Errorf("the benchmarks are %q, but the test knows %q", documented, tested)
	}
}
