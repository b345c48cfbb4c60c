package experiment

import (
	"context"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"testing"

	"github.com/edgereel/edgereel/chaos/experiment/processes"
	"github.com/edgereel/edgereel/chaos/faults"
	"github.com/edgereel/edgereel/chaos/scenario"
	"github.com/edgereel/edgereel/node/config"
)

// Started as a node, this program says that it is ready, and dies of any fault before it has
// answered. A real node does that only now and then.
func init() {
	if len(os.Args) != 4 || os.Args[1] != "node" {
		return
	}
	cfg, err := config.LoadWith(os.Args[3], nil)
	if err != nil {
		panic(err)
	}
	panic(http.ListenAndServe(cfg.Addresses.Admin, http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodPut {
			os.Exit(1)
		}
	})))
}

// frailNodes starts three copies of this program as nodes.
func frailNodes(t *testing.T) *spawned {
	t.Helper()
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	cluster, err := processes.New(processes.Config{
		Name: "test", Dir: filepath.Join(t.TempDir(), "c"), Executable: self,
		Regions: []string{"a", "b", "c"}, Nodes: []int{1, 1, 1}, Rand: rand.New(rand.NewPCG(1, 1)),
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = cluster.Close() })
	if err := cluster.Await(t.Context()); err != nil {
		t.Fatal(err)
	}
	return &spawned{cluster: cluster, hooks: faults.Caller{HTTP: cluster.HTTP()}}
}

// makeAndHeal gives what went wrong in the making. The heal comes at once and must leave all nodes running.
func makeAndHeal(ctx context.Context, t *testing.T, in *spawned, fault string, with map[string]string) error {
	t.Helper()
	made, trouble := in.make(ctx, scenario.Injection{Fault: scenario.Faults()[fault], With: with}, in.cluster.Names()[:2])
	if made.heal == nil {
		t.Fatalf("%s has no heal: %v", fault, trouble)
	}
	if err := made.heal(t.Context()); err != nil {
		t.Fatalf("%s is not healed: %v", fault, err)
	}
	if err := in.cluster.Await(t.Context()); err != nil {
		t.Fatalf("after %s: %v", fault, err)
	}
	return trouble
}

// The heal meets the loop between a kill and the end of the process.
func TestCrashLoop_IsHealedInTheMiddleOfAKill(t *testing.T) {
	if err := makeAndHeal(t.Context(), t, frailNodes(t), "crash_loop", map[string]string{"every": "1h"}); err != nil {
		t.Error(err)
	}
}

// The connection may break a moment before the end of the process is known.
func TestFatalFault_KillsBeforeTheAnswer(t *testing.T) {
	in := frailNodes(t)
	for range 5 {
		if err := makeAndHeal(t.Context(), t, in, "torn_write", nil); err != nil {
			t.Error(err)
		}
	}
}

// flip_byte ends the nodes first, and then finds no file.
func TestFlipByte_WithoutAFileLeavesNoNodeDown(t *testing.T) {
	if makeAndHeal(t.Context(), t, frailNodes(t), "flip_byte", map[string]string{"file": "snapshot"}) == nil {
		t.Error("a byte was changed without a file")
	}
}

// A fault that is refused before it begins has nothing to heal: a heal would restart healthy nodes.
func TestReplacement_OfSeveralNodesTouchesNone(t *testing.T) {
	in := frailNodes(t)
	for _, fault := range []string{"join_twice", "replaced_node"} {
		made, err := in.make(t.Context(), scenario.Injection{Fault: scenario.Faults()[fault]}, in.cluster.Names())
		if err == nil || made.heal != nil {
			t.Errorf("%s: %v, with a heal: %t", fault, err, made.heal != nil)
		}
	}
}

// The time of these faults is over once the first node has its signal.
func TestFault_CutShortLeavesNoNodeDown(t *testing.T) {
	in := frailNodes(t)
	over, cancel := context.WithCancel(t.Context())
	cancel()
	for _, fault := range []string{"kill", "stop", "lose_disk", "flip_byte"} {
		t.Logf("%s: %v", fault, makeAndHeal(over, t, in, fault, nil))
	}
}
