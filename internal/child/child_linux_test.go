package child

import (
	"errors"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
	"time"
)

func TestStart_LeavesNoOrphan(t *testing.T) {
	if os.Getenv("CHILD_TEST_PARENT") != "" {
		cmd := exec.CommandContext(t.Context(), "sleep", "120")
		cmd.Stdout = os.Stdout
		Detach(cmd)
		if _, err := Start(cmd, syscall.SIGKILL); err != nil {
			t.Fatal(err)
		}
		t.Fatal(syscall.Kill(os.Getpid(), syscall.SIGKILL))
	}
	output, input, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer output.Close()
	parent := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+t.Name()+"$")
	parent.Env, parent.Stdout = append(os.Environ(), "CHILD_TEST_PARENT=1"), input
	if err := Run(parent, syscall.SIGKILL); err == nil || err.Error() != "signal: killed" {
		t.Fatalf("the parent was not killed: %v", err)
	}
	if err := errors.Join(input.Close(), output.SetReadDeadline(time.Now().Add(time.Minute))); err != nil {
		t.Fatal(err)
	}
	if _, err := io.ReadAll(output); err != nil {
		t.Errorf("the child still has its output open: %v", err)
	}
}

func TestRun_MissingProgram(t *testing.T) {
	cmd := exec.CommandContext(t.Context(), filepath.Join(t.TempDir(), "missing"))
	if err := Run(cmd, syscall.SIGKILL); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("got %v, want %v", err, os.ErrNotExist)
	}
}

// A command with a nil environment would inherit the variables that were removed.
func TestWithoutSettings_NothingLeft(t *testing.T) {
	if got := WithoutSettings([]string{"EDGEREEL_NODE=a"}); got == nil || len(got) > 0 {
		t.Errorf("got %#v, want an empty slice", got)
	}
}
