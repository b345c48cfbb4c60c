package main

import (
	"encoding/json"
	"io"
	"os"
	"slices"
	"strings"
	"testing"
)

// TestMain lets the test's program be the children it starts.
func TestMain(m *testing.M) {
	if len(os.Args) > 1 {
		if run, ok := children[os.Args[1]]; ok {
			if err := run(os.Args[2:]); err != nil {
				_, _ = io.WriteString(os.Stderr, err.Error()+"\n")
				os.Exit(1)
			}
			os.Exit(0)
		}
	}
	os.Exit(m.Run())
}

// TestRun_Smoke runs every side for a moment. Peers that are not here are
// skipped with their reason; Edgereel is always here.
func TestRun_Smoke(t *testing.T) {
	if testing.Short() {
		t.Skip("starts real servers")
	}
	data := t.TempDir()
	// PostgreSQL runs as another user, who must find the folder.
	for dir := data; len(dir) > len(os.TempDir()); dir = dir[:strings.LastIndexByte(dir, '/')] {
		if err := os.Chmod(dir, 0o755); err != nil { //nolint:gosec // a test's own folder
			t.Fatal(err)
		}
	}
	var out strings.Builder
	if err := run(t.Context(), []string{"--clients", "8", "--rounds", "1", "--seconds", "0.5", "--json", "--data", data}, &out, t.Output()); err != nil {
		t.Fatal(err)
	}
	var r Report
	if err := json.Unmarshal([]byte(out.String()), &r); err != nil {
		t.Fatal(err)
	}
	for _, f := range r.Floor {
		if f.SyncP50MS <= 0 || f.UDPP50US <= 0 || f.CallP50US <= 0 || f.CallCPUUS <= 0 {
			t.Errorf("floor %+v", f)
		}
	}
	measured := map[string]bool{}
	for _, s := range r.Sides {
		if s.Absent != "" {
			t.Logf("%s: %s", s.Name, s.Absent)
			continue
		}
		m := s.Median
		if len(s.Samples) != 1 || m.OpsPerS <= 0 || m.P50MS <= 0 || m.P99MS < m.P50MS || m.CPUUSPerOp <= 0 {
			t.Errorf("%s: %+v", s.Name, s)
		}
		measured[s.Name] = true
	}
	if !measured["bolt"] || !measured["etcd-put"] || len(r.Sides) != len(named) || len(r.Ratios) < 3 || len(r.Floor) != 2 {
		t.Errorf("measured %v with %d ratios", measured, len(r.Ratios))
	}
	if left, err := os.ReadDir(data); err != nil || len(left) > 0 {
		t.Errorf("left behind: %v, %v", left, err)
	}
}

func TestReport_Ratios(t *testing.T) {
	sample := func(ops, p50, cpu float64) Sample { return Sample{OpsPerS: ops, P50MS: p50, CPUUSPerOp: cpu} }
	r := &Report{Sides: []*Side{
		{Name: "bolt", Samples: []Sample{sample(100, 1, 10), sample(90, 2, 10), sample(300, 3, 10)}},
		{Name: "etcd-put", Samples: []Sample{sample(10, 10, 100), sample(30, 10, 50), sample(10, 10, 200)}},
		{Name: "postgres", Absent: "no"},
	}}
	r.conclude()
	if len(r.Ratios) != 1 || !slices.Equal(r.Ratios[0].OpsPerS, []float64{10, 3, 30}) || r.Ratios[0].Median != 10 || r.Ratios[0].P50 != 0.2 || r.Ratios[0].CPUPerOp != 0.1 {
		t.Errorf("%+v", r.Ratios)
	}
	if m := r.Sides[0].Median; m.OpsPerS != 100 || m.P50MS != 2 {
		t.Errorf("%+v", m)
	}
	var out strings.Builder
	if err := r.print(&out); err != nil || !strings.Contains(out.String(), "10.0 x") || !strings.Contains(out.String(), "postgres  no") {
		t.Errorf("%v\n%s", err, out.String())
	}
}

func TestRun_RefusesNonsense(t *testing.T) {
	for _, args := range []string{"--clients 0", "--rounds 0", "--seconds 0", "--seconds -1", "--etcd-conns 0", "--sides paper", "--sides bolt,bolt", "extra"} {
		if err := run(t.Context(), strings.Fields(args), io.Discard, io.Discard); err == nil {
			t.Errorf("%s was measured", args)
		}
	}
}

func TestReadStat_OfThisProcess(t *testing.T) {
	s, err := readStat(os.Getpid())
	if os.IsNotExist(err) {
		t.Skip("no /proc here")
	}
	if err != nil || s.parent != os.Getppid() {
		t.Errorf("%+v, %v", s, err)
	}
	sum, err := cpuOfFamilies([]int{os.Getpid()})
	if err != nil || sum < s.own {
		t.Errorf("%s of %s: %v", sum, s.own, err)
	}
}
