package e2e

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"
)

// netHost is a network namespace. It has no name and no way to this machine's network, and
// goes with its processes.
type netHost struct {
	t      *testing.T
	holder *process
}

func newNetHost(t *testing.T) netHost {
	t.Helper()
	cmd := exec.Command("cat") //nolint:noctx // launch ends it
	cmd.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWNET}
	if _, err := cmd.StdinPipe(); err != nil {
		t.Fatal(err)
	}
	h := netHost{t, launch(t, cmd, syscall.SIGKILL)}
	h.ip("link set lo up")
	return h
}

// newHub makes the host of the administrators, 192.0.2.1, which connects all others.
func newHub(t *testing.T) netHost {
	t.Helper()
	try := exec.CommandContext(t.Context(), "ip", "link", "add", "name", "hub", "type", "bridge")
	try.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWNET}
	if out, err := try.CombinedOutput(); err != nil {
		lacking(t, "network namespaces need root and iproute2: %v %s", err, out)
	}
	h := newNetHost(t)
	h.ip("link add name hub address 02:00:00:00:00:01 type bridge", "address add 192.0.2.1/24 dev hub", "link set hub up")
	return h
}

// connect adds a host to a hub. It calls others from the first of its addresses.
func (h netHost) connect(addresses ...string) netHost {
	h.t.Helper()
	other := newNetHost(h.t)
	pid := other.holder.pid()
	h.ip(fmt.Sprintf("link add name to%d type veth peer name eth0 netns %[1]d", pid), fmt.Sprintf("link set to%d master hub up", pid))
	for _, address := range addresses {
		other.ip("address add " + address + "/24 dev eth0")
	}
	other.ip("link set eth0 up")
	return other
}

func (h netHost) ip(lines ...string) {
	h.t.Helper()
	cmd := exec.CommandContext(h.t.Context(), "ip", "-batch", "-")
	cmd.Stdin = strings.NewReader(strings.Join(lines, "\n") + "\n")
	succeeds(h.t, h.launch(cmd))
}

// within calls a function on a thread that is in the host's network.
func (h netHost) within(do func() error) error {
	runtime.LockOSThread()
	here, err := os.Open("/proc/thread-self/ns/net")
	if err != nil {
		return err
	}
	defer here.Close()
	there, err := os.Open(fmt.Sprintf("/proc/%d/ns/net", h.holder.pid()))
	if err != nil {
		return err
	}
	defer there.Close()
	if err := unix.Setns(int(there.Fd()), unix.CLONE_NEWNET); err != nil {
		return err
	}
	err = do()
	// A thread that cannot return stays locked, and so ends with its goroutine.
	if lost := unix.Setns(int(here.Fd()), unix.CLONE_NEWNET); lost != nil {
		return errors.Join(err, lost)
	}
	runtime.UnlockOSThread()
	return err
}

func (h netHost) launch(cmd *exec.Cmd) *process {
	h.t.Helper()
	return launchBy(h.t, cmd, syscall.SIGKILL, func() error { return h.within(cmd.Start) })
}

// succeeds waits for a process to end with 0, and gives what it printed.
func succeeds(t *testing.T, p *process) string {
	t.Helper()
	if !p.await(commandLimit) || p.code() != 0 {
		t.Fatalf("%s does not end with 0:\n%s%s", p.cmd, p.stdout.String(), p.stderr.String())
	}
	return p.stdout.String()
}
