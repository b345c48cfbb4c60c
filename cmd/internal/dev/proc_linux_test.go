package dev

import (
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"testing"
	"time"

	"github.com/edgereel/edgereel/cmd/internal/clusterfile"
	"github.com/edgereel/edgereel/node/trust/provision"
	"github.com/edgereel/edgereel/testkit/poll"
)

// TestAlive_Ended: a process whose parent has not asked for its end does not run.
func TestAlive_Ended(t *testing.T) {
	child := exec.CommandContext(t.Context(), "sleep", "60")
	if err := child.Start(); err != nil {
		t.Fatal(err)
	}
	if !alive(child.Process.Pid) {
		t.Error("a process that runs is taken for ended")
	}
	if err := child.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	poll.Until(t, "a process that has ended no longer counts as alive", 10*time.Second, func() bool { return !alive(child.Process.Pid) })
	_ = child.Wait() // it was killed
}

// TestAdopt_TheLivingOne: a node that was started by hand twice is the process that runs,
// though nobody asked for the end of the first, and its dev stays as old as it is.
func TestAdopt_TheLivingOne(t *testing.T) {
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	t.Setenv(clusterfile.EnvName, "")
	newer := filepath.Join(t.TempDir(), "cluster.json")
	if err := os.WriteFile(newer, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if err := clusterfile.Remember(newer); err != nil {
		t.Fatal(err)
	}
	dead, living := exec.CommandContext(t.Context(), "true"), exec.CommandContext(t.Context(), "sleep", "60")
	for _, process := range []*exec.Cmd{dead, living} {
		if err := process.Start(); err != nil {
			t.Fatal(err)
		}
		defer func() { _ = process.Wait() }() // one is killed
	}
	defer func() { _ = living.Process.Kill() }()
	for alive(dead.Process.Pid) {
		runtime.Gosched()
	}
	l := layout{Cluster: &provision.Cluster{}, dir: t.TempDir()}
	l.state.Ports = make([]ports, len(sites))
	for i := range sites {
		l.network.reach[i] = address(i + 1)
	}
	c := newCluster(Options{Out: io.Discard, Executable: "edgereel"}, l)
	c.nodes[1] = nodeState{pid: dead.Process.Pid, running: true, adopted: true}
	for range 2 { // the end is seen first
		c.adopt(1, nodePoll{answers: true, pid: living.Process.Pid})
	}
	file, err := clusterfile.Read(l.clusterFile())
	if err != nil || file.Nodes[1].PID != living.Process.Pid {
		t.Errorf("cluster.json has %+v, want process %d: %v", file, living.Process.Pid, err)
	}
	if path, err := clusterfile.Find(""); path != newer || err != nil {
		t.Errorf("other verbs fall back to %s, not to the dev that was started last: %v", path, err)
	}
}
