//go:build unix

package main

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
)

// TestCompletion_Bash presses Tab in an interactive bash. TestMain puts edgereel on the PATH.
func TestCompletion_Bash(t *testing.T) {
	if err := exec.CommandContext(t.Context(), "bash", "-c", "type compopt").Run(); err != nil {
		t.Skipf("needs bash 4 or newer: %v", err)
	}
	dir := t.TempDir()
	if err := errors.Join(os.WriteFile(filepath.Join(dir, "prod node.yaml"), nil, 0o600), os.Mkdir(filepath.Join(dir, "proofs"), 0o700)); err != nil {
		t.Fatal(err)
	}
	keys, want := `eval "$(edgereel completion bash)"`+"\n", ""
	for _, test := range []struct{ typed, words string }{
		{"clu\tdec\t--j\t", "cluster|decommission|--json"},
		{"round resolve --as=ref\t", "round|resolve|--as=refund"},
		{"cluster rotate --reason 'a b' --person=a@b:c se\t", "cluster|rotate|--reason|a b|--person=a@b:c|seeds"},
		{"cluster issue-token ann --role admin,stu\t", "cluster|issue-token|ann|--role|admin,studio"},
		{"node --config prod\t", "node|--config|prod node.yaml"},
		{"node --config=prod\t", "node|--config=prod node.yaml"},
		{"dev --data=\t", "dev|--data=proofs/"},
		{"play --game prod\t", "play|--game|prod"},
		{"doc -h\x02\x02\x02\t", "doctor|-h"}, // Ctrl-B moves the cursor back
	} {
		// Ctrl-A moves to the start of the line, so that the words are printed and not run.
		keys += "edgereel " + test.typed + "\x01printf '%s|' \necho\n"
		want += "edgereel|" + test.words + "|\n"
	}
	var terminal strings.Builder
	bash := exec.CommandContext(t.Context(), "bash", "--norc", "-i")
	bash.Dir, bash.Stdin, bash.Stderr = dir, strings.NewReader(keys), &terminal
	bash.Env = []string{"PATH=" + os.Getenv("PATH"), "HOME=" + t.TempDir(), "INPUTRC=" + os.DevNull, "TERM=dumb"}
	bash.SysProcAttr = &syscall.SysProcAttr{Setsid: true} // keeps bash off the developer's terminal
	if got, err := bash.Output(); err != nil || string(got) != want {
		t.Errorf("error %v, got:\n%s\nwant:\n%s\nterminal:\n%s", err, got, want, &terminal)
	}
}
