package plan_test

import (
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/edgereel/edgereel/chaos/sim/plan"
)

func TestFile_RoundTrip(t *testing.T) {
	path := filepath.Join(t.TempDir(), "plan.json")
	for _, faults := range [][]plan.Fault{{}, {
		{Kind: "kill", Shard: 2, Follower: true, Pause: 1500 * time.Millisecond, Hold: time.Second, Rush: true, KeepUnsynced: 7, Persisted: true},
		{Kind: "old folder", Shard: 1, Hold: time.Minute},
	}} {
		want := &plan.File{Version: plan.Version, Stack: "whole", Seed: 1<<63 + 1, Virtual: "30m0s", Faults: faults}
		if err := want.Write(path); err != nil {
			t.Fatal(err)
		}
		got, err := plan.Read(path)
		if err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("read %+v, %v; wrote %+v", got, err, want)
		}
		if got.Duration() != 30*time.Minute {
			t.Errorf("duration %s", got.Duration())
		}
	}
}

func TestRead_Refuses(t *testing.T) {
	path := filepath.Join(t.TempDir(), "plan.json")
	for name, text := range map[string]string{
		"version 9":  `{"version":9,"stack":"whole","seed":1,"virtual":"1m","faults":[]}`,
		"unknown":    `{"version":1,"stack":"whole","seed":1,"virtual":"1m","sead":2,"faults":[]}`,
		"virtual":    `{"version":1,"stack":"whole","seed":1,"virtual":"-1m","faults":[]}`,
		"negative":   `{"version":1,"virtual":"1m","faults":[{"kind":"kill","shard":1,"pause":"-1s","hold":"1s"}]}`,
		"a shard":    `{"version":1,"virtual":"1m","faults":[{"kind":"kill","pause":"1s","hold":"1s"}]}`,
		"hold of":    `{"version":1,"virtual":"1m","faults":[{"kind":"kill","shard":1,"pause":"1s","hold":"long"}]}`,
		"unexpected": `{"version":1`,
		"\"kil\"":    `{"version":1,"virtual":"1m","faults":[{"kind":"kil","shard":1,"pause":"1s","hold":"1s"}]}`,
	} {
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := plan.Read(path); err == nil || !strings.Contains(err.Error(), name) {
			t.Errorf("%s: %v", name, err)
		}
	}
}
