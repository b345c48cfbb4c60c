package outside

import (
	"context"
	"errors"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// The test binary is also the guard that Hold starts.
func TestMain(m *testing.M) {
	if len(os.Args) == 2 && os.Args[1] == "guard" {
		if err := Guard(os.Stdin, os.Stdout, Lease); err != nil {
			_, _ = os.Stderr.WriteString(err.Error())
			os.Exit(1)
		}
		os.Exit(0)
	}
	os.Exit(m.Run())
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

// TestGuard: a fault lasts as long as its caller is heard, and not longer.
func TestGuard(t *testing.T) {
	for name, end := range map[string]func(io.Closer){
		"the caller is gone":   func(c io.Closer) { _ = c.Close() },
		"the caller is silent": func(io.Closer) {},
	} {
		t.Run(name, func(t *testing.T) {
			made := filepath.Join(t.TempDir(), "made")
			in, caller := io.Pipe()
			said, out := io.Pipe()
			ended := make(chan error, 1)
			go func() { ended <- Guard(in, out, 50*time.Millisecond) }()
			if _, err := io.WriteString(caller, `{"make":"touch `+made+`","heal":"rm `+made+`"}`+"\n"); err != nil {
				t.Fatal(err)
			}
			word := make([]byte, len(saidMade)+1)
			if _, err := io.ReadFull(said, word); err != nil || !exists(made) {
				t.Fatalf("%q, %v, made %t", word, err, exists(made))
			}
			end(caller)
			if _, err := io.ReadFull(said, make([]byte, len(saidHealed)+1)); err != nil {
				t.Fatal(err)
			}
			if err := <-ended; err != nil || exists(made) {
				t.Errorf("%v, still there: %t", err, exists(made))
			}
		})
	}
}

// TestHold: a guard of its own makes and heals, and tells why it cannot.
func TestHold(t *testing.T) {
	guard := []string{os.Args[0], "guard"}
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	made := filepath.Join(t.TempDir(), "made")
	heal, err := Hold(ctx, guard, Step{Make: "touch made", Heal: "rm made", Dir: filepath.Dir(made)})
	if err != nil || !exists(made) {
		t.Fatalf("%v, made %t", err, exists(made))
	}
	if err := heal(ctx); err != nil || exists(made) {
		t.Errorf("%v, still there: %t", err, exists(made))
	}
	if _, err := Hold(ctx, guard, Step{Make: "echo no such luck; exit 3"}); err == nil || !strings.Contains(err.Error(), "no such luck") {
		t.Errorf("%v", err)
	}
}

// TestLocal_Step: signals for processes that are nodes, and nothing for others.
func TestLocal_Step(t *testing.T) {
	if _, err := os.Stat("/proc/self/cmdline"); err != nil {
		t.Skipf("local faults identify a process through procfs: %v", err)
	}
	sleeper := exec.CommandContext(t.Context(), "sh", "-c", "echo up; sleep 60; : $0", "node")
	out, err := sleeper.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := sleeper.Start(); err != nil {
		t.Fatal(err)
	}
	defer func() {
		_ = sleeper.Process.Kill()
		_ = sleeper.Wait()
	}()
	// Start returns while the kernel still replaces the program; until it is done the
	// process has no command line.
	if _, err := out.Read(make([]byte, 1)); err != nil {
		t.Fatal(err)
	}
	local := Local{PID: func(node string) (int, error) {
		return map[string]int{"a": sleeper.Process.Pid, "b": os.Getpid()}[node], nil
	}}
	for _, tc := range []struct{ node, fault, make, heal, err string }{
		{"a", Pause, "kill -STOP ", "kill -CONT ", ""},
		{"a", Kill, "kill -KILL ", " 'echo up; sleep 60; : $0' node >>", ""},
		{"a", Stop, "kill -TERM ", " node >>", ""},
		{"a", BlackHole, "", "", "cannot be injected in this environment"},
		{"b", Kill, "", "", "is not a node"},
		{"c", Kill, "", "", "has no process ID"},
	} {
		s, err := local.Step(t.Context(), tc.node, tc.fault)
		if (err == nil) != (tc.err == "") || err != nil && !strings.Contains(err.Error(), tc.err) ||
			!strings.HasPrefix(s.Make, tc.make) || !strings.Contains(s.Heal, tc.heal) {
			t.Errorf("%s of %s: %+v, %v", tc.fault, tc.node, s, err)
		}
	}
}

// TestKubernetes_Step has a shell type the lines, with a kubectl that writes down
// what it was told.
func TestKubernetes_Step(t *testing.T) {
	dir := t.TempDir()
	script := "#!/bin/sh\necho \"$*\"\ncase \"$*\" in *apply*) cat;; esac\n"
	if err := os.WriteFile(filepath.Join(dir, "kubectl"), []byte(script), 0o700); err != nil {
		t.Fatal(err)
	}
	typed := func(line string) string {
		cmd := exec.CommandContext(t.Context(), "sh", "-c", line)
		cmd.Env = append(os.Environ(), "PATH="+dir+string(os.PathListSeparator)+os.Getenv("PATH"))
		out, err := cmd.CombinedOutput()
		if err != nil {
			t.Fatalf("%s: %v", line, err)
		}
		return string(out)
	}
	k := Kubernetes{Namespace: "games"}
	for _, tc := range []struct{ fault, make, heal string }{
		{Kill, "-n games delete pod eu-1 --grace-period=0 --force --wait=false\n", ""},
		{Stop, "-n games delete pod eu-1 --wait=false\n", ""},
		{BlackHole, `"matchLabels":{"statefulset.kubernetes.io/pod-name":"eu-1"}`, "-n games delete networkpolicy chaos-eu-1 --ignore-not-found\n"},
	} {
		s, err := k.Step(t.Context(), "eu-1", tc.fault)
		if err != nil {
			t.Fatal(err)
		}
		if made, healed := typed(s.Make), typed(s.Heal); !strings.Contains(made, tc.make) || healed != tc.heal {
			t.Errorf("%s: made by %q, healed by %q", tc.fault, made, healed)
		}
	}
	if _, err := k.Step(t.Context(), "eu-1", Pause); !errors.Is(err, ErrCannot) {
		t.Errorf("%v", err)
	}
}
