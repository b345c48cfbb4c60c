package suite

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/chaos/experiment"
	"github.com/edgereel/edgereel/chaos/scenario"
)

// finished writes the scenario of a run and gives what it came to: every fault of
// the file once, on the leader's node or on a whole region, with one player who
// waited for as many milliseconds as the run's number.
func finished(t *testing.T, waited float64) func(ctx context.Context, name, dir string) (*experiment.Result, error) {
	return func(_ context.Context, name, dir string) (*experiment.Result, error) {
		s, text, err := scenario.Ready(name)
		if err != nil {
			t.Fatal(err)
		}
		if err := errors.Join(os.MkdirAll(dir, 0o700), os.WriteFile(filepath.Join(dir, "scenario.yaml"), text, 0o600)); err != nil {
			t.Fatal(err)
		}
		r := &experiment.Result{Verdict: experiment.Pass, Acknowledged: 1000}
		for _, step := range s.Method {
			nodes := []string{"eu-west-1"}
			if strings.Contains(name, "region") {
				nodes = []string{"eu-west-1", "eu-west-2"}
			}
			r.Faults = append(r.Faults, experiment.Outage{Fault: step.Fault, Nodes: nodes, WaitsMS: []float64{waited}})
			waited++
		}
		return r, nil
	}
}

// TestCarry: one failure does not keep the others from their turn, and players
// are counted by what they lived through.
func TestCarry(t *testing.T) {
	carry := finished(t, 100)
	runs := 0
	r, err := Carry(t.Context(), Config{
		Dir: t.TempDir(), Scenarios: []string{"kill-leader", "all-down", "kill-one-region", "kill-distant-leader", "kill-leader"},
		Run: func(ctx context.Context, name, dir string) (*experiment.Result, error) {
			if runs++; runs == 5 {
				return nil, errors.New("no port is free")
			}
			r, err := carry(ctx, name, dir)
			if runs == 4 {
				r.Verdict, r.Reasons = experiment.SLOMissed, []string{"too slow"}
			}
			return r, err
		},
		Progress: func(string) {},
	})
	if err != nil {
		t.Fatal(err)
	}
	if r.Verdict != experiment.Aborted || r.ExitCode != 13 || r.Acknowledged != 4000 || len(r.Runs) != 5 || r.Runs[4].Error == "" {
		t.Errorf("%+v", r)
	}
	var got []string
	for _, f := range r.Recoveries {
		got = append(got, strings.Join([]string{f.Fault, f.Hits}, " "))
	}
	// Nobody fails over while all are down.
	if want := []string{"kill node", "kill node", "kill region"}; !slices.Equal(got, want) || r.Recoveries[0].RTTMS != 0 || r.Recoveries[1].RTTMS != 100 {
		t.Errorf("%+v", r.Recoveries)
	}
	if _, err := Carry(t.Context(), Config{Dir: filepath.Dir(t.TempDir()), Scenarios: []string{"x"}}); err == nil {
		t.Error("a suite began in a folder with files")
	}
}

// TestCarry_Interrupted sums up what was done.
func TestCarry_Interrupted(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	dir := t.TempDir()
	carry := finished(t, 1)
	r, err := Carry(ctx, Config{
		Dir: dir, Scenarios: scenario.ReadyNames(), Least: 1 << 60, Progress: func(string) {},
		Run: func(ctx context.Context, name, dir string) (*experiment.Result, error) {
			r, err := carry(ctx, name, dir)
			cancel()
			return r, err
		},
	})
	if err != nil || len(r.Runs) != 1 || r.Verdict != experiment.Aborted || !Is(dir) {
		t.Errorf("%+v, %v", r, err)
	}
}
