package chaoscli

import (
	"os"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/edgereel/edgereel/chaos/scenario"
)

// The text that is saved with the results must differ only in its shards and players.
func TestPrepare_Shards(t *testing.T) {
	for _, name := range scenario.ReadyNames() {
		want, _, err := scenario.Ready(name)
		if err != nil {
			t.Fatal(err)
		}
		want.Target.Shards, want.Load.Players = 18, max(want.Load.Players, 18)
		p, err := prepare(name, new(18), 0)
		if err != nil {
			t.Fatal(err)
		}
		saved, err := scenario.Parse(name, p.text)
		if err != nil {
			t.Fatal(err)
		}
		if !reflect.DeepEqual(saved.Target, want.Target) || saved.Load != want.Load || len(saved.Plan()) != len(want.Plan()) || !strings.HasSuffix(p.command, " --shards 18") {
			t.Errorf("%s:\n%s", p.command, p.text)
		}
	}
}

func TestPrepare_ShardsOfAFile(t *testing.T) {
	t.Chdir(t.TempDir())
	for name, rest := range map[string]string{
		"plain.yaml": "method:\n  - {at: 5s, fault: kill, select: role=leader, for: 1s}\n",
		"third.yaml": "method:\n  - {at: 5s, fault: kill, select: role=leader & shard=3, for: 1s}\ntarget: {shards: 3}\n",
	} {
		if err := os.WriteFile(name, []byte("version: 1\nname: mine\n\nproves: One. Two.\n"+rest), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if p, err := prepare("plain.yaml", nil, 0); err != nil || p.Target.Shards != 1 {
		t.Errorf("without a shard count: %+v, %v", p.Scenario, err)
	}
	for _, tc := range []struct{ file, shards, want string }{
		{"third.yaml", "2", "mine:6: no shard 3"},
		{"plain.yaml", "12", "mine:6: up to 3 nodes"},
		{"plain.yaml", "0", "use 1 to 48"},
		{"plain.yaml", "49", "use 1 to 48"},
	} {
		for _, command := range []string{"run", "suite"} {
			if code, _, err := call(t, command, tc.file, "--shards", tc.shards); code != exitUsage || !strings.Contains(err, tc.want) {
				t.Errorf("%s %+v: code %d\n%s", command, tc, code, err)
			}
		}
	}
}

func TestSuite_ReportsEachMissingBinaryOnce(t *testing.T) {
	t.Chdir(t.TempDir())
	t.Setenv("PATH", "")
	code, _, stderr := call(t, "suite")
	if code != exitUsage || strings.Count(stderr, "cannot find edgereel ") != 1 || strings.Count(stderr, "cannot find edgereel-faults ") != 1 {
		t.Errorf("code %d\n%s", code, stderr)
	}
	if left, err := os.ReadDir("."); err != nil || len(left) > 0 {
		t.Errorf("the command left %v, %v", left, err)
	}
}

func TestSuite_Estimate(t *testing.T) {
	lasting := func(d time.Duration) prepared {
		return prepared{Scenario: &scenario.Scenario{Length: scenario.Duration(d - runOverhead)}}
	}
	all := map[string]prepared{"short": lasting(time.Minute), "long": lasting(3 * time.Minute)}
	for least, want := range map[time.Duration]time.Duration{0: 4 * time.Minute, time.Second: 4 * time.Minute, 6 * time.Minute: 8 * time.Minute} {
		c := &suiteCommand{Scenarios: []string{"short", "long"}, Least: least}
		if got := c.estimate(all); got != want {
			t.Errorf("--for %s: got %s, want %s", least, got, want)
		}
	}
}
