// Package servers runs real database and storage servers on loopback for tests. A test that needs one
// belongs to the CI tier. If the program is not installed, the test is skipped, or fails in CI.
package servers

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/edgereel/edgereel/internal/child"
	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/node/trust/provision"
	"github.com/edgereel/edgereel/testkit/tier"
)

// A Server is a process that runs until its test ends.
type Server struct {
	// URL is the connection string, such as redis://127.0.0.1:16379.
	URL string

	t   testing.TB
	dir string
	// command starts the server, and probe succeeds once the server accepts requests.
	command    []string
	probe      func(context.Context) error
	attributes *syscall.SysProcAttr
	// crash is the signal that ends the server and its children without a clean shutdown.
	crash   syscall.Signal
	process *os.Process
	exited  chan struct{}
}

// Start starts a stopped server at the same address and waits until it is ready.
func (s *Server) Start() {
	s.t.Helper()
	var output strings.Builder
	cmd := s.prepare(s.command...)
	cmd.Stdout, cmd.Stderr = &output, &output
	awaitExit, err := child.Start(cmd, s.crash)
	if err != nil {
		s.t.Fatal(err)
	}
	starting, cancel := context.WithTimeout(context.Background(), 2*time.Minute)
	exited := make(chan struct{})
	s.process, s.exited = cmd.Process, exited
	go func() {
		defer close(exited)
		defer cancel()
		_ = awaitExit() // the output says why it ended
	}()
	for err := s.probe(starting); err != nil; err = s.probe(starting) {
		if !wait.For(starting, 20*time.Millisecond) {
			s.Stop()
			s.t.Fatalf("%s did not start: %v\n%s", s.command[0], err, &output)
		}
	}
}

// Stop ends the server as a crash would. It does nothing if the server is not running.
func (s *Server) Stop() {
	if s.process != nil {
		_ = s.process.Signal(s.crash) // it may have exited already
		<-s.exited
	}
}

func (s *Server) prepare(args ...string) *exec.Cmd {
	// The server must outlive t.Context, so that the test's cleanups can still use it.
	cmd := exec.CommandContext(context.Background(), args[0], args[1:]...)
	cmd.Dir, cmd.SysProcAttr = s.dir, s.attributes
	return cmd
}

// succeeds returns a probe that runs a command.
func succeeds(name string, args ...string) func(context.Context) error {
	return func(ctx context.Context) error { return exec.CommandContext(ctx, name, args...).Run() }
}

// Run starts a server in dir, and waits until probe succeeds.
func Run(t testing.TB, dir string, command []string, probe func(context.Context) error) {
	t.Helper()
	s := &Server{t: t, dir: dir, crash: syscall.SIGKILL, command: command, probe: probe}
	t.Cleanup(s.Stop)
	s.Start()
}

// Postgres starts PostgreSQL with an empty database. Its user may create more databases,
// so subtests can share a server. The data survives Stop. Each setting is NAME=VALUE.
func Postgres(t testing.TB, settings ...string) *Server {
	t.Helper()
	debian, _ := filepath.Glob("/usr/lib/postgresql/*/bin/postgres") // the pattern is valid
	postgres, port := program(t, append(debian, "postgres")...), freePort(t)
	bin := filepath.Dir(postgres)
	dir := serverDir(t)
	url := "postgres://edgereel@127.0.0.1:" + port + "/postgres?sslmode=disable"
	s := &Server{
		URL: url, t: t, dir: dir, attributes: unprivileged(t, dir), crash: syscall.SIGQUIT,
		command: []string{postgres, "-D", "data", "-h", provision.Loopback, "-p", port, "-k", ""},
		probe:   succeeds(filepath.Join(bin, "pg_isready"), "-d", url),
	}
	for _, setting := range settings {
		s.command = append(s.command, "-c", setting)
	}
	initdb := s.prepare(filepath.Join(bin, "initdb"), "--username=edgereel", "--auth=trust", "--encoding=UTF8", "--no-locale", "--no-sync", "data")
	if output, err := initdb.CombinedOutput(); err != nil {
		t.Fatalf("initdb: %v\n%s", err, output)
	}
	t.Cleanup(s.Stop)
	s.Start()
	return s
}

// serverDir is like t.TempDir, which only the test's own user can enter, for a server that may
// run as another.
func serverDir(t testing.TB) string {
	t.Helper()
	dir, err := os.MkdirTemp("", "edgereel-postgres-") //nolint:usetesting // see above
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	return dir
}

// Redis starts an empty Redis server. It loses its data on Stop.
func Redis(t testing.TB) *Server {
	t.Helper()
	port := freePort(t)
	s := &Server{
		URL: "redis://127.0.0.1:" + port, t: t, dir: t.TempDir(), crash: syscall.SIGKILL,
		command: []string{program(t, "redis-server"), "--bind", provision.Loopback, "--port", port, "--save", ""},
		probe:   succeeds(program(t, "redis-cli"), "-h", provision.Loopback, "-p", port, "ping"),
	}
	t.Cleanup(s.Stop)
	s.Start()
	return s
}

// DuckDB returns the path of the duckdb program.
func DuckDB(t testing.TB) string {
	t.Helper()
	return FromConda(t, "duckdb-cli-1.5.1", "duckdb")
}

// FromConda returns the path of a program that install.sh installs from conda-forge.
func FromConda(t testing.TB, installation, name string) string {
	t.Helper()
	cache := os.Getenv("XDG_CACHE_HOME")
	if cache == "" {
		cache = filepath.Join(os.Getenv("HOME"), ".cache")
	}
	return program(t, filepath.Join(cache, "edgereel", installation, "bin", name), name)
}

// Rclone returns the path of rclone.
func Rclone(t testing.TB) string {
	t.Helper()
	return program(t, "rclone")
}

// program returns the path of the first candidate that is installed.
func program(t testing.TB, candidates ...string) string {
	t.Helper()
	if _, benchmark := t.(*testing.B); !benchmark {
		tier.CI(t)
	}
	for _, candidate := range candidates {
		if path, err := exec.LookPath(candidate); err == nil {
			return path
		}
	}
	reason := "this test needs " + filepath.Base(candidates[0]) + "; install it with testkit/servers/install.sh"
	if os.Getenv("EDGEREEL_TOOLCHAINS") == "required" {
		t.Fatal(reason)
	}
	t.Skip(reason)
	return ""
}

func freePort(t testing.TB) string {
	t.Helper()
	port, err := provision.FreePorts(1)
	if err != nil {
		t.Fatal(err)
	}
	return strconv.Itoa(port)
}
