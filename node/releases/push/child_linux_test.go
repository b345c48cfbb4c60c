package push

import (
	"os/exec"
	"testing"

	"golang.org/x/sys/unix"
)

func TestSetIdlePriority(t *testing.T) {
	cmd := exec.CommandContext(t.Context(), "sleep", "60")
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = cmd.Wait() })
	setIdlePriority(cmd.Process.Pid)
	if attr, err := unix.SchedGetAttr(cmd.Process.Pid, 0); err != nil || attr.Policy != unix.SCHED_IDLE || !setIdlePriority(cmd.Process.Pid) {
		t.Errorf("the process has the scheduling attributes %+v, %v", attr, err)
	}
}
