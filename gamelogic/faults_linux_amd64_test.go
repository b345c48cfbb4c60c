package gamelogic_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/testkit/binaries"
	"github.com/edgereel/edgereel/testkit/tier"
)

// forProcessors builds a program for each processor that a knownFault can name.
func forProcessors(t *testing.T, source string) map[string]string {
	t.Helper()
	return map[string]string{"amd64": binaries.Build(t, "amd64", source), "arm64": binaries.ARM64(t, source), "old amd64": binaries.OldAMD64(t, source)}
}

func saveModule(t *testing.T, dir, name string, wasm []byte) string {
	t.Helper()
	path := filepath.Join(dir, name+".wasm")
	if err := os.WriteFile(path, wasm, 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// The self-test notices each real fault. If this test fails after an upgrade of wazero, check
// which of them still need to be avoided.
func TestARM64_SelfTestFindsMiscompilation(t *testing.T) {
	tier.CI(t)
	programs := forProcessors(t, playSteps)
	for processor, program := range programs {
		if out, err := exec.CommandContext(t.Context(), program).CombinedOutput(); err != nil {
			t.Errorf("%s: %v: %s", processor, err, out)
		}
	}
	for _, known := range knownFaults {
		out, err := exec.CommandContext(t.Context(), programs[known.processor], "-ignore-at-start", fmt.Sprint(known.fault)).CombinedOutput()
		if err == nil || !strings.Contains(string(out), "fails the self-test") || !strings.Contains(string(out), "the outcomes have the digest") {
			t.Errorf("%s: got %v: %s", known.name, err, out)
		}
	}
}

// Code that was compiled without a workaround is never used by a release that has it.
func TestCache_IgnoresMiscompiledCode(t *testing.T) {
	tier.CI(t)
	program := binaries.Build(t, "amd64", playSteps)
	for _, known := range knownFaults {
		if known.processor != "amd64" {
			continue
		}
		c, dir := newCrowded(t, 0, 4, true), t.TempDir()
		args := []string{"-rounds", "40", saveModule(t, dir, "game", c.game(t, known.statement(c)))}
		want := stepsOf(t, program, append([]string{"-interpreter"}, args...))
		if slices.Equal(stepsOf(t, program, append([]string{"-cache", dir, "-ignore", fmt.Sprint(known.fault)}, args...)), want) {
			t.Errorf("%s: the game is right without its workaround", known.name)
		}
		if compiled, _ := filepath.Glob(filepath.Join(dir, "wazero-*", "*")); len(compiled) == 0 {
			t.Errorf("%s: the cache has no compiled code", known.name)
		}
		compareSteps(t, "the interpreter", want, stepsOf(t, program, append([]string{"-cache", dir}, args...)))
	}
}
