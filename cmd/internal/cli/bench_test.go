package cli

import (
	"bytes"
	"encoding/json"
	"path/filepath"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/chaos/trio"
	"github.com/edgereel/edgereel/cmd/internal/bench"
	"github.com/edgereel/edgereel/testkit/loopback"
	"github.com/edgereel/edgereel/testkit/tier"
)

func benchOutputs() map[string]any {
	goal, met := 1.5, true
	return map[string]any{
		"bench-wasm": &bench.Report{Schema: 1, CPUs: 2, Turns: 40, Figures: []bench.Figure{
			{Name: "step", Subject: "rust", Value: 310.5, Unit: "ns"},
			{Name: "step over native Go", Subject: "rust", Value: 1.39, Unit: "x", Goal: &goal, Met: &met},
		}},
		"bench-consensus": &trio.ConsensusReport{
			Schema: 1, Store: "segments", Clients: 1024, Shards: 1, Seconds: 10, Operations: 412000, OpsPerS: 41200, P50MS: 24.1, P99MS: 61.7,
			CPUUSPerOp: 12.5, FsyncsPerS: 410, Retries: 3, Verified: 423000,
		},
		"bench-spins": &bench.SpinsReport{
			Schema: 1, Players: 64, Seconds: 10, Rounds: 51000, RoundsPerS: 5100, P50MS: 11.2, P99MS: 31.5, NodesUSPerRound: 310, PlayersUSPerRound: 60,
			Verified: 56200,
		},
		"bench-failover": &bench.FailoverReport{
			Schema: 1, How: bench.FaultKill, RTTMS: 40, Kills: 2, MedianMS: 341, P99MS: 512, MaxMS: 512, GapMedianMS: 530, GapMaxMS: 601,
			Each: []float64{341, 512}, Players: 9, Verified: 4211,
		},
		"bench-wallets": &trio.WalletsReport{
			Schema: 1, Store: "segments", Wallets: 10_000_000, Clients: 1024, BytesPerWallet: 201.5, RestartMS: 9800, SnapshotStallMS: 7.4,
			SteadyPauseMS: 5.1, SnapshotMS: 4100, OpsPerS: 33000, FewWallets: 100_000, FewOpsPerS: 40100, Ratio: 0.82, FillPerS: 52000, Verified: 390000,
		},
	}
}

// The bench measures everything it names on whatever machine, and says how it
// stands to the goals.
func TestBench_Wasm(t *testing.T) {
	tier.Long(t)
	var stdout, stderr bytes.Buffer
	missing := filepath.Join(t.TempDir(), "missing.wasm")
	code := Main(t.Context(), []string{"bench", "wasm", "--seconds", "0", "--go", missing, "--json"}, strings.NewReader(""), &stdout, &stderr)
	if code != ExitOK || !strings.Contains(stderr.String(), "pass its compiled example with --go") {
		t.Fatalf("code %d: %s%s", code, stdout.String(), stderr.String())
	}
	var r bench.Report
	if err := json.Unmarshal(stdout.Bytes(), &r); err != nil {
		t.Fatal(err)
	}
	if r.Turns < 3 || len(r.Figures) < 20 {
		t.Errorf("%d figures of %d turns", len(r.Figures), r.Turns)
	}
	seen := map[string]bool{}
	for _, f := range r.Figures {
		id := f.Name + " of " + f.Subject
		if f.Value <= 0 || f.Unit == "" || seen[id] || (f.Goal == nil) != (f.Met == nil) {
			t.Errorf("%s is %+v", id, f)
		}
		seen[id] = true
	}
	for _, want := range []string{"step over native Go of rust", "metered over unmetered of c", "rounds per CPU second of sizzling", "runaway killed of wasi"} {
		if !seen[want] {
			t.Errorf("%s was not measured", want)
		}
	}
	stdout.Reset()
	if err := r.Print(&stdout); err != nil || strings.Count(stdout.String(), "\n") != len(r.Figures)+3 {
		t.Errorf("the table: %v\n%s", err, stdout.String())
	}
}

func TestBench_Usage(t *testing.T) {
	var stdout, stderr bytes.Buffer
	if code := Main(t.Context(), []string{"bench", "wasm", "--seconds", "4000"}, strings.NewReader(""), &stdout, &stderr); code != ExitUsage {
		t.Fatalf("code %d: %s", code, stderr.String())
	}
}

func TestBenchConsensus_Smoke(t *testing.T) {
	tier.CI(t)
	loopback.Simulate(t, func(t *testing.T) {
		var out, progress strings.Builder
		code := Main(loopback.Context(t), []string{"bench", "consensus", "--clients", "4", "--seconds", "0.2", "--json", "--data", t.TempDir()}, nil, &out, &progress)
		var report struct {
			Schema     int     `json:"schema"`
			Operations int     `json:"operations"`
			OpsPerS    float64 `json:"ops_per_s"`
			Verified   int     `json:"verified"`
		}
		if err := json.Unmarshal([]byte(out.String()), &report); err != nil || code != ExitOK {
			t.Fatalf("exit code %d, %v: %s%s", code, err, out.String(), progress.String())
		}
		if report.Schema != 1 || report.Operations < 1 || report.OpsPerS <= 0 || report.Verified < report.Operations {
			t.Errorf("%+v", report)
		}
	})
}

func TestBench_RefusesNonsense(t *testing.T) {
	tier.CI(t)
	for _, args := range []string{
		"consensus --clients 0", "consensus --shards 0", "consensus --seconds 0", "consensus --seconds 999999",
		"consensus --store paper", "consensus --rtt -1", "consensus --rtt 9999",
		"failover --pause 1", "failover --how freeze-all", "failover --how refuse", "failover --own-clients --kills 2", "failover --own-clients --arrivals 0",
		"failover --own-clients --pause 20", "failover --own-clients --pause NaN", "failover --own-clients --how cut --players 2000",
		"spins --players 0", "spins --seconds 0", "spins --rtt -1", "failover --how flood", "failover --kills 0", "failover --players 0", "wallets --wallets 10", "wallets --wallets 20000 --clients 9999",
		"seamless --players 0", "seamless --stranded 0", "seamless --pairs 0", "seamless --seconds 1",
		"backup --wallets 100,000", "backup --wallets=", "backup --pairs 0", "backup --clients 0",
		"--runs 0", "--only spin", "--compare bench.go", "--against bench.go", "--save missing/run.json", "spin",
	} {
		var out, errs strings.Builder
		if code := Main(t.Context(), append([]string{"bench"}, strings.Fields(args)...), nil, &out, &errs); code != ExitUsage {
			t.Errorf("%s: exit code %d: %s", args, code, errs.String())
		}
	}
}
