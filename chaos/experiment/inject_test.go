package experiment

import (
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"

	"github.com/edgereel/edgereel/chaos/processes"
	"github.com/edgereel/edgereel/chaos/scenario"
)

// The heal comes at once here, so it meets the loop between a kill and the end of the process.
func TestCrashLoop_IsHealedInTheMiddleOfAKill(t *testing.T) {
	program := filepath.Join(t.TempDir(), "node")
	if err := os.WriteFile(program, []byte("#!/bin/sh\nexec sleep 600\n"), 0o700); err != nil {
		t.Fatal(err)
	}
	cluster, err := processes.New(processes.Config{
		Name: "test", Dir: filepath.Join(t.TempDir(), "c"), Executable: program,
		Regions: []string{"a", "b", "c"}, Nodes: []int{1, 1, 1}, Rand: rand.New(rand.NewPCG(1, 1)),
	})
	if err != nil {
		t.Fatal(err)
	}
	defer cluster.Close()
	in := &spawned{cluster: cluster}
	made, err := makeCrashLoop(in, t.Context(), scenario.Injection{With: map[string]string{"every": "1h"}}, cluster.Names())
	if err != nil {
		t.Fatal(err)
	}
	if err := made.heal(t.Context()); err != nil {
		t.Errorf("not healed: %v", err)
	}
	if ended := in.ended(); len(ended) > 0 {
		t.Errorf("nodes stay down: %v", ended)
	}
}
