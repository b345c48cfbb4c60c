package mutants_test

import (
	"context"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/chaos/sim/mutants"
	"github.com/edgereel/edgereel/testkit/inputs"
	"github.com/edgereel/edgereel/testkit/tier"
)

func TestNamed(t *testing.T) {
	all, err := mutants.Named(nil)
	if err != nil || len(all) < 15 {
		t.Fatalf("%d mutants, %v", len(all), err)
	}
	seen := map[string]bool{}
	for _, m := range all {
		if seen[m.Name] || m.Does == "" || m.Budget <= 0 || len(m.By) == 0 {
			t.Errorf("%+v is not a mutant of its own with a budget and an invariant", m)
		}
		seen[m.Name] = true
	}
	two, err := mutants.Named([]string{"lost-tail", "no-dedupe"})
	if err != nil || len(two) != 2 || two[0].Name != "lost-tail" {
		t.Errorf("%+v, %v", two, err)
	}
	if _, err := mutants.Named([]string{"lost-head"}); err == nil || !strings.Contains(err.Error(), "lost-tail") {
		t.Errorf("an unknown name: %v", err)
	}
}

// No simulation delays a proposal for as long as the model of the key files does.
func TestLong_KeyFileModelFindsMutants(t *testing.T) {
	tier.Long(t)
	inputs.Packages(t, "-tags=mutants", "../../../wallet")
	out, err := exec.CommandContext(t.Context(), "go", "test", "-tags=mutants", "-v", "-run=ModelFindsMutants", "../../../wallet").CombinedOutput()
	if err != nil || !strings.Contains(string(out), "--- PASS") {
		t.Errorf("%v\n%s", err, out)
	}
}

// No simulation recovers a cluster from replaced disks.
func TestLong_RecoveryTestsFindMutants(t *testing.T) {
	tier.Long(t)
	for _, c := range []struct{ mutant, test, dir string }{
		{"reused-epoch", "TestEpochs_RecoveriesFollowARestoredAreaAndEachOther", "../../../node/cluster/rebalance"},
		{"dropped-block", "TestBlockPlayer_ReachesAWalletThatIsAhead", "../../../node/gateway"},
	} {
		inputs.Packages(t, "-tags=mutants", c.dir)
		for mutant, want := range map[string]string{c.mutant: "--- FAIL: ", mutants.None: "--- PASS: "} {
			cmd := exec.CommandContext(t.Context(), "go", "test", "-tags=mutants", "-count=1", "-v", "-run="+c.test, c.dir)
			cmd.Env = append(cmd.Environ(), "CHAOS_MUTANT="+mutant)
			if out, err := cmd.CombinedOutput(); !strings.Contains(string(out), want+c.test) {
				t.Errorf("with the mutant %s: %v\n%s", mutant, err, out)
			}
		}
	}
}

// The model of disasters finds each mutant with its fixed seeds, and passes without one.
func TestLong_DisastersModelFindsMutants(t *testing.T) {
	tier.Long(t)
	const dir = "../../../cmd/internal/drill"
	inputs.Packages(t, "-tags=mutants", "-test", dir)
	binary := filepath.Join(t.TempDir(), "drill.test")
	if out, err := exec.CommandContext(t.Context(), "go", "test", "-c", "-tags=mutants", "-o", binary, dir).CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	for mutant, want := range map[string]string{
		"":                  `--- PASS: TestDisasters_Model `,
		"unreserved-payout": `reservedMinor:0 .*, want\n.*reservedMinor:[1-9]`,
		"forgotten-unblock": `replay: (un)?block .*\n.*(has the blocks|the call has failed)`,
		"reused-epoch":      `starts epoch \d+, although`,
	} {
		cmd := exec.CommandContext(t.Context(), binary, "-test.run=^TestDisasters_Model$", "-test.v", "-test.parallel=1")
		cmd.Dir, cmd.Env = dir, append(cmd.Environ(), "CHAOS_MUTANT="+mutant)
		if out, err := cmd.CombinedOutput(); (err == nil) != (mutant == "") || !regexp.MustCompile(want).Match(out) {
			t.Errorf("with the mutant %q, want %s: %v\n%s", mutant, want, err, out)
		}
	}
}

// TestLong_Hunt hunts two mutants and
// one that was tamed: what nobody finds must be told.
func TestLong_Hunt(t *testing.T) {
	tier.Long(t)
	inputs.Packages(t, "-tags=mutants", "../../../cmd/edgereel-chaos")
	binary, err := mutants.Build(t.Context(), ".", t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	chosen, err := mutants.Named([]string{"no-dedupe", "local-clock", "rounding"})
	if err != nil {
		t.Fatal(err)
	}
	chosen[2].Budget = 1 // the first simulation spends it
	report, err := mutants.Hunt(t.Context(), mutants.Config{
		Mutants: chosen, Parallel: runtime.NumCPU(),
		Command: func(ctx context.Context, mutant string) *exec.Cmd {
			if mutant == "rounding" {
				mutant = mutants.None
			}
			return exec.CommandContext(ctx, binary, "mutants", "--piece", mutant)
		},
	})
	if err != nil {
		t.Fatal(err)
	}
	for i, want := range []bool{true, true, false} {
		if c := report.Catches[i]; c.Found != want {
			t.Errorf("%s: found %v by %q: %s", c.Mutant.Name, c.Found, c.By, c.Example)
		}
	}
	if len(report.Controls) == 0 || report.OK() {
		t.Errorf("%d controls, ok %v", len(report.Controls), report.OK())
	}
	for _, c := range report.Controls {
		if !c.Found {
			t.Errorf("the product as it is does not pass %+v: %s", c.Piece, c.Example)
		}
	}
}
