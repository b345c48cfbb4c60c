package chaoscli

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/chaos/sim/plan"
	"github.com/edgereel/edgereel/testkit/tier"
)

// TestMain lets the simulation start this program again as the process of a
// piece, as it does with the command itself.
func TestMain(m *testing.M) {
	if slices.Equal(os.Args[1:], []string{"sim", "--piece"}) {
		os.Exit(Main(context.Background(), os.Args[1:], os.Stdout, os.Stderr))
	}
	os.Exit(m.Run())
}

func TestSim_Refuses(t *testing.T) {
	for _, tc := range []struct {
		args []string
		says string
	}{
		{[]string{"--virtual=-1m"}, "such as 2h"},
		{[]string{"--virtual", "soon"}, "virtual"},
		{[]string{"--stack", "cellar"}, "whole"},
		{[]string{"--faults", "none.json"}, "none.json"},
		{[]string{"--virtual", "9h", "--minimize"}, "takes one piece"},
	} {
		if code, out, err := call(t, append([]string{"sim"}, tc.args...)...); code != 2 || !strings.Contains(err, tc.says) || out != "" {
			t.Errorf("%v: code %d\n%s%s", tc.args, code, out, err)
		}
	}
}

// TestSim_JSON simulates a little and reads what a script reads.
func TestSim_JSON(t *testing.T) {
	tier.CI(t)
	dir := filepath.Join(t.TempDir(), "out")
	code, out, progress := call(t, "sim", "--stack", "shards", "--seed", "4", "--virtual", "2m", "--json", "--out", dir)
	lines := strings.Split(strings.TrimSpace(out), "\n")
	var total map[string]any
	if err := json.Unmarshal([]byte(lines[len(lines)-1]), &total); err != nil || code != 0 || len(lines) != 2 {
		t.Fatalf("code %d, %v\n%s%s", code, err, out, progress)
	}
	for key, want := range map[string]any{"seed": 4.0, "violations": 0.0} {
		if total[key] != want {
			t.Errorf("%s is %v, want %v", key, total[key], want)
		}
	}
	for _, key := range []string{"virtual_hours", "faults", "fault_kinds", "acknowledged", "cpu_s"} {
		if n, ok := total[key].(float64); !ok || n <= 0 {
			t.Errorf("%s is %v", key, total[key])
		}
	}
	kept, err := plan.Read(filepath.Join(dir, "shards-4-plan.json"))
	if err != nil || float64(len(kept.Faults)) != total["faults"] {
		t.Errorf("kept %+v, %v", kept, err)
	}
	if info, err := os.Stat(filepath.Join(dir, "shards-4-history.jsonl")); err != nil || info.Size() == 0 {
		t.Errorf("no history is kept: %v", err)
	}
}

// A plan may use a fault's name or its old name. A mistake in a plan is a usage error.
func TestSim_PlanNames(t *testing.T) {
	for _, tc := range []struct {
		stack, kind string
		shard, code int
		want        string
	}{
		{"shards", "pause", 1, 0, `"faults":{"freeze":1}`},
		{"shards", "freeze", 1, 0, `"faults":{"freeze":1}`},
		{"shards", "kil", 1, 2, " kill, "},
		{"shards", "flap", 1, 2, "valid names"},
		{"whole", "overtake", 1, 2, "valid names"},
		{"whole", "torn_write", 1, 2, "valid names"},
		{"shards", "kill", 2, 2, "valid shards: 1 to 1"},
		{"whole", "kill", 3, 2, "valid shards: 1 to 2"},
		{"run", "kill", 1, 2, "valid stacks: whole, shards"},
	} {
		path := filepath.Join(t.TempDir(), "plan.json")
		text := fmt.Sprintf(`{"version":1,"stack":%q,"seed":1,"virtual":"5s","faults":[{"kind":%q,"shard":%d,"pause":"1s","hold":"1s"}]}`,
			tc.stack, tc.kind, tc.shard)
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		code, out, stderr := call(t, "sim", "--json", "--faults", path)
		if code != tc.code || !strings.Contains(out+stderr, tc.want) || code != 0 && out != "" {
			t.Errorf("%+v: code %d\n%s%s", tc, code, out, stderr)
		}
	}
}
